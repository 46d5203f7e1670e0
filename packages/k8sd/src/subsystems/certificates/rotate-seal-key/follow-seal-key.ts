import type { SealKeyState } from "@k8sd/api-types";
import type { Controller } from "../../../core/operations/controller.ts";
import { resyncMs } from "../../../core/operations/triggers.ts";
import { isMoving } from "./rotation.ts";

const movingMs = 500;

/** Distributes a new seal key to every control plane, and deletes the old one when nothing is sealed with it. */
export function followSealKey(deps: { readonly follow: (signal: AbortSignal) => Promise<SealKeyState> }): Controller {
  return {
    name: "follow-seal-key",
    reconcile: async (signal) => (isMoving(await deps.follow(signal)) ? movingMs : resyncMs),
  };
}
