import type { ClusterMember } from "@k8sd/api-types";
import { clusterConfig } from "../../core/config/types.ts";
import type { KnownConfig } from "../../core/node/cluster-config.ts";
import type { NodeKey } from "../../core/node/key.ts";
import type { LocalNode } from "../../core/node/record.ts";
import type { Controller } from "../../core/operations/controller.ts";
import { type PeerClient, peerClientOf } from "../../core/peers/client.ts";
import type { KnownMember, Roster } from "../../core/peers/roster.ts";
import type { MemberMesh } from "../../core/peers/run-mesh.ts";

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
  let known: readonly string[] = self().via?.addresses ?? [];
  let askedAt = Number.NEGATIVE_INFINITY;
  return {
    name: "poll-members",
    reconcile: async (signal) => {
      if (deps.mesh.isCurrent() && performance.now() - askedAt < slowPollMs) return pollMs;
      // Addresses from the roster come first, because they follow moves.
      const latest = deps.roster
        .members()
        .flatMap(({ role, k8sdAddress }) => (role === "control-plane" ? [k8sdAddress] : []));
      const addresses = [...new Set([...latest, ...known])];
      const input = self();
      const link = peerClientOf(input, deps, { addresses, retryForMs: 0 });
      const answer = await link.members(signal);
      const { "cluster-config": config } = answer;
      if (config !== undefined) deps.config.hear({ ...config, config: clusterConfig.parse(config.config) });
      deps.roster.replace(answer.members.filter(isKnown).map(toKnown));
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

type WireMember = ClusterMember & { role: KnownMember["role"] };

function isKnown(member: ClusterMember): member is WireMember {
  return member.role !== "unknown";
}

function toKnown(member: WireMember): KnownMember {
  return {
    id: member.id,
    name: member.name,
    role: member.role,
    state: member.state,
    addresses: member.addresses,
    k8sdAddress: member["k8sd-address"],
    publicKeyFingerprint: member.key,
    ...(member["mesh-peer"] === undefined ? {} : { meshPeer: member["mesh-peer"] }),
    changedAt: member["changed-at"] ?? 0,
    podCidrs: member["pod-cidrs"],
  };
}
