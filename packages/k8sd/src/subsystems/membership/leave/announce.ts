import type { AdvanceRequest } from "@k8sd/api-types";
import type { Core } from "../../../core/core.ts";
import { createLedger } from "../../../core/ledger/ledger.ts";

/** Records that this node is leaving. A control plane writes to the ledger, a worker asks a control plane to. */
export async function announceLeave(
  deps: Pick<Core, "connections" | "controlPlane" | "now" | "self">,
  { force }: { readonly force: boolean },
  signal: AbortSignal,
): Promise<void> {
  const { nodeId, spec } = deps.self();
  if (spec.role === "worker") {
    const order: AdvanceRequest = { action: "leave", ...(force ? { force } : {}) };
    await (await deps.controlPlane()).ask("advanceMember", order, signal);
    return;
  }
  const ledger = createLedger(await deps.connections().datastore());
  await ledger.leave(nodeId, deps.now(), signal, { force, until: deps.now() });
}
