import type { OperationEvent } from "@k8sd/api-types";
import { isKind } from "@k8sd/lib/app-error.ts";
import { sleep } from "@k8sd/lib/wait.ts";
import type { OperationKind } from "./plan.ts";

const retryMs = 300;

export interface StartWhenIdleOptions {
  readonly kind: OperationKind;
  readonly requestId: string;
  /** Ends the wait. `begin` is then called once more, for its error. */
  readonly signal: AbortSignal;
  readonly tell: (event: OperationEvent) => void;
}

/** Starts an operation as soon as the running operation of this node has ended. */
export async function startWhenIdle<T>(
  begin: () => Promise<T>,
  { kind, requestId, signal, tell }: StartWhenIdleOptions,
): Promise<T> {
  const begun = performance.now();
  const title = "Wait for another operation on this node";
  const report = (state: "started" | "done"): void =>
    tell({ operation: requestId, kind, step: 1, of: 1, title, state, elapsedMs: performance.now() - begun });
  for (let tries = 0; ; tries += 1) {
    try {
      const result = await begin();
      if (tries > 0) report("done");
      return result;
    } catch (error) {
      if (!isKind(error, "conflict") || !error.retryable || signal.aborted) throw error;
    }
    if (tries === 0) report("started");
    await sleep(retryMs, signal).catch(() => {
      // Aborted: `begin` is called once more.
    });
  }
}
