import { hostPort, splitHostPort } from "@k8sd/lib/address.ts";
import { AppError } from "@k8sd/lib/app-error.ts";
import { isBehindNat, relaysOf } from "../ledger/behind-nat.ts";
import { hostsOf, type Reachable } from "../ledger/member-addresses.ts";
import type { MemberRecord } from "../ledger/records.ts";
import type { MeshMember } from "../mesh/mesh.ts";
import type { KnownMember } from "./roster.ts";

const highestPort = 65_535;

/** The port after k8sd's, 6401 by default. */
export function meshPort(k8sdAddress: string): number {
  const port = splitHostPort(k8sdAddress)?.port ?? 0;
  return port === highestPort ? port - 1 : port + 1;
}

/** In the order in which the mesh tries them. The address of a second IP family comes last. */
export function meshAddresses(member: Reachable & Pick<MemberRecord, "k8sdAddress">): readonly string[] {
  const hosts = new Set([...hostsOf(member), ...member.addresses]);
  return [...hosts].map((host) => hostPort(host, meshPort(member.k8sdAddress)));
}

/** The members that may connect to the mesh: the same whose keys k8sd's API trusts. */
export function meshMembers(members: readonly KnownMember[]): readonly MeshMember[] {
  const relays = members.some(isBehindNat) ? relaysOf(members) : [];
  return members.flatMap((member): readonly MeshMember[] => {
    const { id, meshPeer, role, state, changedAt } = member;
    if (meshPeer === undefined || (state !== "active" && state !== "leaving")) return [];
    const author = role === "control-plane";
    const nat = isBehindNat(member) ? "behind" : relays.includes(member) ? "relay" : undefined;
    const known: MeshMember = { id, peerId: meshPeer, addresses: meshAddresses(member), author, ...(nat && { nat }) };
    // Only for workers: a control plane is expected in the mesh as soon as it is active.
    return [state === "active" && !author ? { ...known, joinedAt: changedAt } : known];
  });
}

/** Rejects another member's peer ID, because a joining node does not prove that it has the key of its peer ID. */
export function refuseTakenPeer(
  self: { readonly id: string; readonly meshPeer: string | undefined },
  members: readonly Pick<MemberRecord, "id" | "name" | "meshPeer" | "state">[],
): void {
  const other = members.find(
    ({ id, meshPeer, state }) => id !== self.id && state !== "removed" && meshPeer === self.meshPeer,
  );
  if (self.meshPeer === undefined || other === undefined) return;
  throw new AppError("forbidden", `cannot take the mesh identity of ${other.name}: it belongs to another key`);
}
