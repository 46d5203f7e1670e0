import { sleep, untilAborted } from "@k8sd/lib/wait.ts";

/** Lets controllers sleep until something happens. */
export interface Changes {
  notify(): void;
  /** Call it before reading the state, so that no change is missed. */
  next(): NextChange;
}

interface NextChange extends Disposable {
  /** Resolves at the change, the time or the signal, whichever is first. The time may be infinite. */
  wait(atMostMs: number, signal: AbortSignal): Promise<void>;
}

export function createChanges(): Changes {
  const waiting = new Set<AbortController>();
  return {
    notify: () => {
      for (const each of waiting) each.abort();
    },
    next: () => {
      const changed = new AbortController();
      waiting.add(changed);
      return {
        wait: async (atMostMs, signal) => {
          const until = AbortSignal.any([signal, changed.signal]);
          await Promise.allSettled([Number.isFinite(atMostMs) ? sleep(atMostMs, until) : untilAborted(until)]);
        },
        [Symbol.dispose]: () => waiting.delete(changed),
      };
    },
  };
}
