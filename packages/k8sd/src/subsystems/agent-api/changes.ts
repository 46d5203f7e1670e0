import { AppError } from "@k8sd/lib/app-error.ts";
import type { OperationRun } from "../../core/operations/runner.ts";

/** Makes the changes one after the other. An error names those that were made before it. */
export async function inTurn(parts: Readonly<Record<string, () => Promise<unknown>>>): Promise<void> {
  const done: string[] = [];
  for (const [name, change] of Object.entries(parts)) {
    try {
      await change();
    } catch (error) {
      if (done.length === 0 || !(error instanceof AppError)) throw error;
      const { kind, message, remedy, retryable } = error;
      const changed = `${message} (already changed: ${done.join(", ")})`;
      throw new AppError(kind, changed, { retryable, cause: error, ...(remedy === undefined ? {} : { remedy }) });
    }
    done.push(`spec.${name}`);
  }
}

/** Resolves when the operation runs. @throws when it cannot begin */
export async function begun(run: OperationRun<unknown>): Promise<void> {
  const events = run.events[Symbol.asyncIterator]();
  const { done } = await events.next();
  // Without an event it has failed, or there was nothing to do.
  if (done) await run.result;
  run.result.catch(() => {
    // The cluster's phase and conditions tell of it.
  });
}
