import type { LocalNode } from "../../core/node/record.ts";
import type { Controller } from "../../core/operations/controller.ts";
import { type TellDeps, tellCluster } from "./record-address.ts";

/** An address changes by an operation; this repeats a report that failed then. */
const periodMs = 3_600_000;

/** Reports the address of a control plane that moved while the cluster was unreachable. */
export function reportOwnAddress(input: LocalNode, deps: TellDeps): Controller {
  return {
    name: "report-own-address",
    reconcile: async (signal) => {
      await tellCluster(input, deps, signal);
      return periodMs;
    },
  };
}
