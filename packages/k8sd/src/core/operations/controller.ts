import { errorText } from "@k8sd/lib/app-error.ts";
import { sleep } from "@k8sd/lib/wait.ts";
import type { Logger } from "pino";

/** Compares the wanted with the actual state and corrects differences. Safe to run at any time. */
export interface Controller {
  readonly name: string;
  /** @returns milliseconds until the next run */
  reconcile(signal: AbortSignal): Promise<number>;
}

/** Retries after an error back off between these. */
const firstRetryMs = 500;
const lastRetryMs = 30_000;

/** Runs a controller until the signal. Errors are logged and retried; they never end the loop. */
export async function runController(controller: Controller, log: Logger, signal: AbortSignal): Promise<void> {
  for (let failures = 0; !signal.aborted; ) {
    let pause: number;
    try {
      pause = await controller.reconcile(signal);
      failures = 0;
    } catch (error) {
      if (signal.aborted) return;
      pause = Math.min(firstRetryMs * 2 ** failures, lastRetryMs);
      failures = Math.min(failures + 1, 10);
      log.warn({ controller: controller.name, error: errorText(error), pause }, "Cannot reconcile, retrying");
    }
    await sleep(pause, signal).catch(() => {
      // Aborted: the loop's condition ends it.
    });
  }
}
