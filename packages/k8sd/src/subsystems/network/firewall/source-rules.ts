import { formatIp, ipBytes, isIpv6 } from "@k8sd/lib/ip.ts";
import { bridgeName } from "../../../core/components/cni-config.ts";
import type { PodLink } from "../cni/pod-links.ts";
import { wireguardLink } from "../routing/wireguard.ts";
import { renderChain } from "./nft-table.ts";

/**
 * Renders the rules that tie each Pod's interface to its addresses. They match by the interface's random name, so the rules of a
 * deleted Pod never affect a new Pod with the same address.
 */
export function renderSourceRules(links: readonly PodLink[]): string {
  const byPort = new Map(links.flatMap((link) => (link.port === undefined ? [] : [[link.port, link] as const])));
  if (byPort.size === 0) return "";
  const pods = [...byPort].map(([port, link], at) => ({ port, link, chain: `pod-${at}` }));
  return [
    ...pods.map(({ chain, link }) => renderChain(chain, podRules(link))),
    renderChain("sources", [
      // Before br_netfilter, so that forged packets do not reach the connection tracking.
      "type filter hook prerouting priority -200; policy accept;",
      `iifname vmap { ${pods.map(({ port, chain }) => `"${port}" : goto ${chain}`).join(", ")} }`,
    ]),
  ].join("");
}

function podRules({ addresses, mac }: PodLink): readonly string[] {
  const v4 = addresses.filter((address) => !isIpv6(address));
  const v6 = [...addresses.filter((address) => isIpv6(address)), ...(mac === undefined ? [] : [linkLocal(mac)])];
  // nft knows the target of a neighbour advertisement by name only since 1.0.9.
  const otherTarget = v6.map((address) => `@th,64,128 != 0x${ipBytes(address).toString("hex")}`).join(" ");
  return [
    ...(mac === undefined ? [] : [`ether saddr != ${mac} counter drop`]),
    // Frames with a VLAN tag would pass by the rules of NetworkPolicies.
    "ether type != { ip, ip6, arp } counter drop",
    ...v4.flatMap((address) => [`ip saddr ${address} accept`, `arp saddr ip ${address} accept`]),
    "icmpv6 type { nd-router-advert, nd-redirect } counter drop",
    `icmpv6 type nd-neighbor-advert ${otherTarget} counter drop`,
    ...v6.map((address) => `ip6 saddr ${address} accept`),
    // A new interface has no address yet, and some machines choose random link-local addresses.
    "ip6 saddr { ::, fe80::/10 } icmpv6 type { nd-neighbor-solicit, mld-listener-report, mld2-listener-report } accept",
    "counter drop",
  ];
}

/** The address that the kernel derives from a MAC address (RFC 4291, appendix A). */
function linkLocal(mac: string): string {
  const digits = mac.replaceAll(":", "");
  const identifier = BigInt(`0x${digits.slice(0, 6)}fffe${digits.slice(6)}`) ^ (2n << 56n);
  return formatIp({ family: 6, value: (0xfe80n << 112n) | identifier });
}

/** With WireGuard, a packet from a Pod's address that comes through another interface is forged. */
export function renderUnencryptedRules(podCidrs: readonly string[]): string {
  const outside = `oifname "${bridgeName}" iifname != { "${bridgeName}", "${wireguardLink}" }`;
  return renderChain("forward", [
    "type filter hook forward priority -3; policy accept;",
    ...podCidrs.map((cidr) => `${outside} ${isIpv6(cidr) ? "ip6" : "ip"} saddr ${cidr} counter drop`),
  ]);
}
