import { poll } from "@k8sd/lib/wait.ts";
import type { Controller } from "../operations/controller.ts";

/** Then the controllers run without it, because some of them find out why it does not answer. */
const patienceMs = 60_000;
const lookMs = 500;

/**
 * Holds back the first run of controllers until the node's kube-apiserver is ready. On a small machine, their failing attempts
 * would take the processor time that it needs for its start.
 * @param probe throws while it is not ready
 */
export function afterApiServer(
  probe: (signal: AbortSignal) => Promise<unknown>,
  limitMs = patienceMs,
): (controller: Controller) => Controller {
  async function wait(signal: AbortSignal): Promise<void> {
    const options = { what: "see kube-apiserver ready", deadlineMs: limitMs, intervalMs: lookMs, signal };
    await poll(
      (abort) =>
        probe(abort).then(
          () => true,
          () => undefined,
        ),
      options,
    ).catch(() => signal.throwIfAborted());
  }
  let waited: Promise<void> | undefined;
  return (controller) => ({
    ...controller,
    reconcile: async (signal) => {
      waited ??= wait(signal);
      await waited;
      return controller.reconcile(signal);
    },
  });
}
