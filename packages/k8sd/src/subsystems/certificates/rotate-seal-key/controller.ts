import type { SealKeyState } from "@k8sd/api-types";
import type { Reconciler } from "../../../core/operations/controller.ts";
import { isMoving } from "./rotation.ts";

/** Longest delay before a control plane takes part in a rotation. */
const periodMs = 5_000;
const movingMs = 500;

/** Distributes a new seal key to every control plane, and deletes the old one when nothing is sealed with it. */
export function createSealKeyFollower(deps: {
  readonly follow: (signal: AbortSignal) => Promise<SealKeyState>;
}): Reconciler {
  return {
    name: "seal-key",
    reconcile: async (signal) => (isMoving(await deps.follow(signal)) ? movingMs : periodMs),
  };
}
