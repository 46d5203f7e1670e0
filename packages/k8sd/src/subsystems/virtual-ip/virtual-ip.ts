import type { Core } from "../../core/core.ts";
import { answers } from "../../core/http/endpoint.ts";
import { createLedger } from "../../core/ledger/ledger.ts";
import { wokenBy } from "../../core/operations/triggers.ts";
import type { Subsystem } from "../../core/subsystem.ts";
import { checkOwnNode } from "./check-addresses.ts";
import { checkHolders, heldCondition, ownState } from "./check-holders.ts";
import { reportHealth } from "./report-health.ts";
import { runKeepalived } from "./run-keepalived.ts";

/** One address for the API, which keepalived moves between the control planes. */
export function createVirtualIp(core: Core): Subsystem {
  const keepalived = wokenBy(runKeepalived(core), core.roster.onChange);
  return {
    routes: [
      answers("virtualIpState", async () => ownState(core)),
      answers("checkApiAddresses", async ({ signal }, request) => {
        const obstacle = await checkOwnNode(request, core, signal);
        return obstacle === undefined ? {} : { obstacle };
      }),
    ],
    memberControllers: ({ node, isControlPlane, hasApiServer, kube, datastore }) => {
      const { virtualIp } = node.spec;
      core.notices.set(heldCondition, undefined);
      if (virtualIp === undefined) return [isControlPlane && keepalived];
      const probe = async (signal: AbortSignal): Promise<unknown> =>
        hasApiServer ? (await kube()).raw("/readyz", { signal }) : createLedger(await datastore()).cluster(signal);
      return [keepalived, reportHealth(core, probe), checkHolders(virtualIp, core)];
    },
  };
}
