import type { MeshClock } from "./types.ts";

/**
 * Timers that detect when this process was paused. After a pause, Node.js runs overdue timers before it reads from sockets. So
 * an answer that seems to be missing may only be unread.
 */
export interface Timers {
  /** Returns a function that cancels the timer. */
  after(milliseconds: number, run: () => void): () => void;
  /** Like `after`, but after a pause it first waits until received messages have been read. */
  fairTimeout(milliseconds: number, run: () => void): () => void;
  stop(): void;
}

export interface TimersOptions {
  readonly lateMs: number;
  readonly settleMs: number;
}

export function createTimers(options: TimersOptions, deps: { clock: MeshClock; onPause: () => void }): Timers {
  const { clock, onPause } = deps;
  const pending = new Set<() => void>();
  let settledAt = Number.NEGATIVE_INFINITY;
  let stopped = false;

  function after(milliseconds: number, run: () => void): () => void {
    if (stopped) return () => {};
    const due = clock.monotonic() + milliseconds;
    const cancelTimer = clock.after(milliseconds, () => {
      pending.delete(cancel);
      const now = clock.monotonic();
      if (now - due > options.lateMs) {
        // Many timers are overdue after a pause. Only the first one reports it.
        if (now >= settledAt) onPause();
        settledAt = now + options.settleMs;
      }
      run();
    });
    const cancel = (): void => {
      pending.delete(cancel);
      cancelTimer();
    };
    pending.add(cancel);
    return cancel;
  }

  function fairTimeout(milliseconds: number, run: () => void): () => void {
    let cancel = after(milliseconds, function settle() {
      const wait = settledAt - clock.monotonic();
      if (wait <= 0) run();
      else cancel = after(wait, settle);
    });
    return () => cancel();
  }

  return {
    after,
    fairTimeout,
    stop: () => {
      stopped = true;
      for (const cancel of [...pending]) cancel();
    },
  };
}
