import type { Controller } from "../../../core/operations/controller.ts";
import { resyncMs } from "../../../core/operations/triggers.ts";

const changingMs = 2_000;
const workerMs = 60_000;

/** Takes part in a replacement of the cluster's CAs, also when it began while this node was off. */
export function followCaRotation(
  role: "control-plane" | "worker",
  deps: {
    readonly onControlPlane: (signal: AbortSignal) => Promise<boolean>;
    readonly onWorker: (signal: AbortSignal) => Promise<boolean>;
  },
): Controller {
  const isWorker = role === "worker";
  return {
    name: "follow-ca-rotation",
    reconcile: async (signal) => {
      const isChanging = await (isWorker ? deps.onWorker(signal) : deps.onControlPlane(signal));
      if (isChanging) return changingMs;
      return isWorker ? workerMs : resyncMs;
    },
  };
}
