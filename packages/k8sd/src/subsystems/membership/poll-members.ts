import type { ClusterMember } from "@k8sd/api-types";
import { clusterConfig } from "../../core/config/types.ts";
import type { KnownConfig } from "../../core/node/cluster-config.ts";
import type { NodeKey } from "../../core/node/key.ts";
import type { LocalNode } from "../../core/node/record.ts";
import type { Controller } from "../../core/operations/controller.ts";
import { controlPlaneTargets } from "../../core/peers/any-control-plane.ts";
import { type PeerClient, peerClientOf } from "../../core/peers/client.ts";
import type { Roster } from "../../core/peers/roster.ts";
import type { MemberMesh } from "../../core/peers/run-mesh.ts";
import { knownMembers } from "./known-member.ts";

/** With the time of the answer, a worker learns routes and configuration within five seconds. */
const pollMs = 4_000;
/** While the mesh delivers the members, in case it misses some. */
const slowPollMs = 60_000;

/** On workers: asks any control plane for the members while the mesh does not deliver them. */
export function pollMembers(
  self: () => LocalNode,
  deps: {
    readonly roster: Pick<Roster, "members" | "replace">;
    readonly mesh: Pick<MemberMesh, "isCurrent">;
    readonly nodeKey: NodeKey;
    readonly now: () => number;
    readonly config: Pick<KnownConfig, "hear">;
  },
): Controller {
  let known: readonly string[] = [];
  let askedAt = Number.NEGATIVE_INFINITY;
  return {
    name: "poll-members",
    reconcile: async (signal) => {
      if (deps.mesh.isCurrent() && performance.now() - askedAt < slowPollMs) return pollMs;
      const input = self();
      const latest = controlPlaneTargets(input, deps.roster.members());
      const addresses = [...new Set([...latest.addresses, ...known])];
      const link = peerClientOf(input, deps, { ...latest, addresses, retryForMs: 0 });
      const answer = await link.members(signal);
      const { "cluster-config": config } = answer;
      if (config !== undefined) deps.config.hear({ ...config, config: clusterConfig.parse(config.config) });
      deps.roster.replace(knownMembers(answer.members));
      const controlPlanes = answer.members.filter(({ role, state }) => role === "control-plane" && state === "active");
      known = [...new Set([...controlPlanes.map((member) => member["k8sd-address"]), ...known])].slice(0, 64);
      await reportPeerId(input, answer.members, { link, meshPeer: deps.nodeKey.meshPeer }, signal);
      askedAt = performance.now();
      return pollMs;
    },
  };
}

/** Reports the peer ID of a worker that joined without one or with one of an older format. */
async function reportPeerId(
  { nodeId, spec }: LocalNode,
  members: readonly ClusterMember[],
  { link, meshPeer }: { readonly link: PeerClient; readonly meshPeer: string },
  signal: AbortSignal,
): Promise<void> {
  const own = members.find(({ id }) => id === nodeId);
  if (own?.state !== "active" || own["mesh-peer"] === meshPeer) return;
  const at = { addresses: [...spec.addresses], "k8sd-address": spec.k8sdAddress };
  await link.ask("moveMember", { ...at, "mesh-peer": meshPeer, requests: {} }, signal);
}
