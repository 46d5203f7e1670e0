import type { MeshLinks, MeshPeerStatus, MeshStatus } from "@k8sd/api-types";
import type { Link, NodeLinks } from "../mesh/links.ts";
import type { PeerReport } from "../mesh/reachability.ts";
import type { Head } from "../mesh/types.ts";
import type { KnownMember } from "./roster.ts";

export interface MeshState {
  /** Why the mesh does not run; undefined while it runs. */
  readonly off: string | undefined;
  readonly head: Head;
  readonly peers: readonly PeerReport[];
}

/** The output of `k8s mesh`. */
export function meshStatus({ off, head, peers }: MeshState, members: readonly KnownMember[]): MeshStatus {
  const known = new Map(members.map((member) => [member.id, member]));
  return {
    running: off === undefined,
    ...(off === undefined ? {} : { reason: off }),
    replica: { epoch: head.epoch, revision: head.revision },
    peers: peers.map((peer) => peerStatus(peer, known.get(peer.id))).sort((a, b) => (a.name < b.name ? -1 : 1)),
  };
}

function peerStatus(peer: PeerReport, member: KnownMember | undefined): MeshPeerStatus {
  const { id, peerId, addresses, state, since, lastContact, connected, rttMs, skewMs, problem } = peer;
  return {
    id,
    name: member?.name ?? id,
    role: member?.role ?? "unknown",
    "peer-id": peerId,
    addresses: [...addresses],
    state,
    since: time(since),
    ...(lastContact === undefined ? {} : { "last-contact": time(lastContact) }),
    connected,
    ...(rttMs === undefined ? {} : { "round-trip-ms": hundredths(rttMs) }),
    ...(skewMs === undefined ? {} : { "clock-skew-ms": Math.round(skewMs) }),
    ...(problem === undefined ? {} : { problem: { reason: problem.reason, detail: problem.detail } }),
  };
}

/** Replaces the IDs of known members by their names, and leaves out the others. */
export function meshLinks(found: readonly NodeLinks[], members: readonly KnownMember[]): MeshLinks {
  const names = new Map(members.map(({ id, name }) => [id, name]));
  const linkOf = (link: Link): MeshLinks["nodes"][number]["links"] => {
    const to = names.get(link.to);
    if (to === undefined) return [];
    return ["problem" in link ? { to, problem: link.problem } : { to, "round-trip-ms": hundredths(link.rttMs) }];
  };
  const nodes = found.flatMap(({ from, links }) => {
    const name = names.get(from);
    return name === undefined ? [] : [{ name, links: links.flatMap(linkOf) }];
  });
  return { nodes: nodes.sort((a, b) => (a.name < b.name ? -1 : 1)) };
}

const hundredths = (value: number): number => Math.round(value * 100) / 100;

function time(at: number): string {
  return new Date(at).toISOString();
}
