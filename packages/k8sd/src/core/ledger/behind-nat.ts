import { hostPort, splitHostPort } from "@k8sd/lib/address.ts";
import { firstServiceAddress } from "../config/pod-ranges.ts";
import type { ContactOf } from "../mesh/contact.ts";
import { runsPods } from "./member-facts.ts";
import type { MemberRecord } from "./records.ts";

/** The addresses of the bridge for these Pod ranges. They are unique in the cluster, unlike addresses in private networks. */
export function gatewaysOf(podCidrs: readonly string[]): readonly string[] {
  return podCidrs.map(firstServiceAddress);
}

/** The addresses of a worker behind NAT with these Pod ranges. Its k8sd keeps the port. */
export function natAddresses(podCidrs: readonly string[], k8sdAddress: string) {
  const addresses = gatewaysOf(podCidrs);
  return { addresses, k8sdAddress: hostPort(addresses[0] ?? "", splitHostPort(k8sdAddress)?.port ?? 0) };
}

type Placed = Pick<MemberRecord, "role" | "addresses"> & { readonly podCidrs: readonly string[] };

/** A worker behind NAT has the addresses of its Pods' bridge as its own, so no record needs a field for it. */
export function isBehindNat({ role, addresses: [address], podCidrs: [range] }: Placed): boolean {
  return role === "worker" && range !== undefined && address === firstServiceAddress(range);
}

type Candidate = Pick<MemberRecord, "id" | "role" | "state" | "publicAddress" | "changedAt">;

/**
 * The control planes to which workers behind NAT connect: those with a public address, or all if none has one. The oldest comes
 * first, so that a new one does not take over the traffic.
 */
export function relaysOf<M extends Candidate>(members: readonly M[]): readonly M[] {
  const all = members.filter((member) => member.role === "control-plane" && runsPods(member));
  const reachable = all.filter(({ publicAddress }) => publicAddress !== undefined);
  return (reachable.length > 0 ? reachable : all).toSorted(
    (a, b) => a.changedAt - b.changedAt || (a.id < b.id ? -1 : 1),
  );
}

/** The relay between workers behind NAT and other nodes. All nodes must choose the same, because WireGuard accepts a range from one peer. */
export function activeRelay<M extends Candidate>(members: readonly M[], contact: ContactOf): M | undefined {
  const relays = relaysOf(members);
  return relays.find(({ id }) => typeof contact(id) === "string") ?? relays[0];
}
