import type { NodeVersions } from "@k8sd/api-types";
import { createLedger } from "../../core/ledger/ledger.ts";
import { createUpgradeRecords } from "../../core/ledger/upgrade-records.ts";
import type { NodeContext } from "../../core/node/context.ts";

/** The versions of this node, and on a control plane those that the other nodes last reported. */
export async function nodeVersions(
  deps: Pick<NodeContext, "connections" | "member" | "versions">,
  signal: AbortSignal,
): Promise<NodeVersions> {
  const self = deps.member();
  const { name, role } = self.node.spec;
  const own = { name, ...known(await deps.versions(signal)) };
  if (role === "worker") return { nodes: [own] };
  const datastore = await deps.connections().datastore();
  const [members, reports] = await Promise.all([
    createLedger(datastore).members(signal),
    createUpgradeRecords(datastore).reports(signal),
  ]);
  const others = members.flatMap((member) => {
    if (member.id === self.id || member.state !== "active") return [];
    // Workers keep only their report current.
    return [{ name: member.name, ...known(reports.get(member.id)?.current ?? member.versions) }];
  });
  return { nodes: [own, ...others].sort((a, b) => (a.name < b.name ? -1 : 1)) };
}

function known({ k8sd, kubernetes }: { readonly k8sd?: string; readonly kubernetes?: string | undefined }) {
  return { ...(k8sd === undefined ? {} : { k8sd }), ...(kubernetes === undefined ? {} : { kubernetes }) };
}
