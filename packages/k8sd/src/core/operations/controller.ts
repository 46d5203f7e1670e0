import { errorText } from "@k8sd/lib/app-error.ts";
import { sleep } from "@k8sd/lib/wait.ts";
import type { Logger } from "pino";
import type { Trigger } from "./triggers.ts";

/** Compares the wanted with the actual state and corrects differences. Safe to run at any time. */
export interface Controller {
  readonly name: string;
  /** Each ends the pause. One that fires during a run causes another run. */
  readonly triggers?: readonly Trigger[];
  /** @returns milliseconds until the next run */
  reconcile(signal: AbortSignal): Promise<number>;
}

/** Retries after an error back off between these. */
const firstRetryMs = 500;
const lastRetryMs = 30_000;
/** Other nodes can fire triggers, so their rate is limited. */
const restMs = 500;
/** Longer pauses end on whole seconds, because waking the process costs more than most runs. */
const tickMs = 1_000;

/** Runs a controller until the signal. Errors are logged and retried; they never end the loop. */
export async function runController(controller: Controller, log: Logger, signal: AbortSignal): Promise<void> {
  using alarm = createAlarm(controller.triggers ?? [], signal);
  for (let failures = 0; !signal.aborted; ) {
    try {
      alarm.reset();
      await alarm.wait(await controller.reconcile(signal));
      failures = 0;
    } catch (error) {
      if (signal.aborted) return;
      const pause = Math.min(firstRetryMs * 2 ** failures, lastRetryMs);
      failures = Math.min(failures + 1, 10);
      log.warn({ controller: controller.name, error: errorText(error), pause }, "Cannot reconcile, retrying");
      await sleep(pause, signal).catch(() => {
        // Aborted: the loop's condition ends it.
      });
    }
  }
}

function createAlarm(triggers: readonly Trigger[], signal: AbortSignal) {
  let isWoken = false;
  let pause: { readonly start: number; readonly end: number; readonly resolve: () => void } | undefined;
  let timer: NodeJS.Timeout | undefined;

  function schedule(): void {
    if (pause === undefined) return;
    const end = signal.aborted ? 0 : isWoken ? Math.min(pause.end, pause.start + restMs) : pause.end;
    clearTimeout(timer);
    timer = setTimeout(pause.resolve, Math.max(0, end - performance.now()));
  }

  const wake = (): void => {
    if (isWoken) return;
    isWoken = true;
    schedule();
  };
  const subscriptions = triggers.map((trigger) => trigger(wake));
  signal.addEventListener("abort", schedule);
  return {
    reset: (): void => {
      [isWoken, pause] = [false, undefined];
    },
    wait: (pauseMs: number): Promise<void> =>
      new Promise((resolve) => {
        const start = performance.now();
        const end = pauseMs < 2 * tickMs ? start + pauseMs : Math.round((start + pauseMs) / tickMs) * tickMs;
        pause = { start, end, resolve };
        schedule();
      }),
    [Symbol.dispose]: (): void => {
      clearTimeout(timer);
      signal.removeEventListener("abort", schedule);
      for (const unsubscribe of subscriptions) unsubscribe();
    },
  };
}
