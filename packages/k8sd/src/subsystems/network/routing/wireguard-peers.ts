import { isIpv6 } from "@k8sd/lib/ip.ts";
import { runsPods } from "../../../core/ledger/member-facts.ts";
import { wireguardPublicKey } from "../../../core/mesh/wireguard-key.ts";
import type { KnownMember } from "../../../core/peers/roster.ts";
import type { NatLayout } from "../nat/nat-layout.ts";
import type { WireguardPeer } from "./wireguard.ts";

export interface PeersInput {
  readonly selfId: string;
  /** Addresses of this node. */
  readonly own: readonly string[];
  readonly members: readonly KnownMember[];
  /** True while all packets between nodes are encrypted. */
  readonly encrypts: boolean;
  readonly nat?: NatLayout | undefined;
  /** On a worker behind NAT: the address at which the mesh reaches each relay, by its ID. */
  readonly endpoints?: Readonly<Record<string, string | undefined>>;
}

/** The nodes with which this one exchanges packets through WireGuard, and the addresses that each may use. */
export function wireguardPeers(input: PeersInput): readonly WireguardPeer[] {
  const { selfId, members, nat } = input;
  return members.flatMap((member) => {
    if (member.id === selfId || !runsPods(member) || member.podCidrs.length === 0) return [];
    const peer = nat?.part === "behind" ? relayPeer(member, nat, input) : otherPeer(member, input);
    const publicKey = peer && member.meshPeer !== undefined ? wireguardPublicKey(member.meshPeer) : undefined;
    return peer === undefined || publicKey === undefined ? [] : [{ publicKey, ...peer }];
  });
}

type Peer = Omit<WireguardPeer, "publicKey">;

/** A worker behind NAT knows only the relays. The active one stands for all other nodes. */
function relayPeer(relay: KnownMember, nat: NatLayout, { selfId, members, endpoints }: PeersInput): Peer | undefined {
  if (!nat.relays.includes(relay)) return undefined;
  const isRelayed = (member: KnownMember) => member.id !== selfId && runsPods(member) && !nat.relays.includes(member);
  const served = [relay, ...(relay === nat.active ? members.filter(isRelayed) : [])];
  const allowed = served.flatMap(({ podCidrs, addresses }) => [
    ...podCidrs,
    ...addresses.filter((address) => nat.nodeAddresses.includes(address)),
  ]);
  return { address: endpoints?.[relay.id], allowed, keepsAlive: true };
}

function otherPeer(member: KnownMember, { own, encrypts, nat }: PeersInput): Peer | undefined {
  // WireGuard learns its address from its packets, and so follows each change.
  if (nat?.behind.includes(member)) return nat.part === "relay" ? { allowed: member.podCidrs } : undefined;
  const address = member.addresses.find((theirs) => own.some((ours) => isIpv6(ours) === isIpv6(theirs)));
  if (!encrypts || address === undefined) return undefined;
  const relayed = nat?.part === "other" && member === nat.active ? nat.behind : [];
  return { address, allowed: [member, ...relayed].flatMap(({ podCidrs }) => podCidrs) };
}
