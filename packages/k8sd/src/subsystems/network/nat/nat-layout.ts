import { contains, parseIp, validCidrs } from "@k8sd/lib/ip.ts";
import { activeRelay, isBehindNat, relaysOf } from "../../../core/ledger/behind-nat.ts";
import { runsPods } from "../../../core/ledger/member-facts.ts";
import type { ContactOf } from "../../../core/mesh/contact.ts";
import type { KnownMember } from "../../../core/peers/roster.ts";

/** The nodes that take part in connecting the workers behind NAT. */
export interface NatLayout {
  /** This node's part. A worker that is neither reaches those behind NAT through the active relay. */
  readonly part: "behind" | "relay" | "other";
  readonly behind: readonly KnownMember[];
  readonly relays: readonly KnownMember[];
  readonly active: KnownMember;
  /** Addresses of the nodes that are not behind NAT. Outside of the Pod network, the relays forward packets only to these. */
  readonly nodeAddresses: readonly string[];
}

/** A worker reports its address itself, and must not make a relay forward packets to a cloud's metadata service. */
const neverForwarded = validCidrs("127.0.0.0/8,169.254.0.0/16,::1/128,fe80::/10");

/** Undefined in a cluster without workers behind NAT. */
export function natLayout(selfId: string, members: readonly KnownMember[], contact: ContactOf): NatLayout | undefined {
  const behind = members.filter((member) => runsPods(member) && isBehindNat(member));
  const active = behind.length === 0 ? undefined : activeRelay(members, contact);
  if (active === undefined) return undefined;
  const relays = relaysOf(members);
  const isSelf = ({ id }: KnownMember): boolean => id === selfId;
  const addresses = members.flatMap((member) => (runsPods(member) && !isBehindNat(member) ? member.addresses : []));
  return {
    part: behind.some(isSelf) ? "behind" : relays.some(isSelf) ? "relay" : "other",
    behind,
    relays,
    active,
    nodeAddresses: [...new Set(addresses)].filter(isForwarded),
  };
}

function isForwarded(address: string): boolean {
  const ip = parseIp(address);
  return ip !== undefined && !neverForwarded.some((range) => contains(range, ip));
}
