import { orAborted } from "./wait.ts";

/** Wakes a loop at the earliest of the times that were set since it last woke. Without a time, it has no timer. */
export interface Alarm {
  /** @param time as in `performance.now()` */
  ringAt(time: number): void;
  wait(signal: AbortSignal): Promise<void>;
}

export function createAlarm(): Alarm {
  let due = Number.POSITIVE_INFINITY;
  let ring: (() => void) | undefined;
  let timer: NodeJS.Timeout | undefined;

  function arm(): void {
    clearTimeout(timer);
    if (ring !== undefined && Number.isFinite(due)) timer = setTimeout(ring, Math.max(0, due - performance.now()));
  }

  return {
    ringAt: (time) => {
      if (time >= due) return;
      due = time;
      arm();
    },
    wait: async (signal) => {
      const rung = Promise.withResolvers<void>();
      ring = rung.resolve;
      arm();
      try {
        await orAborted(rung.promise, signal);
      } finally {
        [ring, due] = [undefined, Number.POSITIVE_INFINITY];
        clearTimeout(timer);
      }
    },
  };
}
