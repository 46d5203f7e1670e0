import type { Controller } from "../../../core/operations/controller.ts";

/** Reservations last ten minutes, so an abandoned one ends soon after that. */
const periodMs = 60_000;

/** Ends the reservations of abandoned joins and deletes old tokens. Several control planes may do so at once. */
export function sweepJoinTokens(deps: { readonly sweep: (signal: AbortSignal) => Promise<unknown> }): Controller {
  return {
    name: "sweep-join-tokens",
    reconcile: async (signal) => {
      await deps.sweep(signal);
      return periodMs;
    },
  };
}
