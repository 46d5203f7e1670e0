import type { HostPort } from "@k8sd/lib/address.ts";
import { hostPort } from "@k8sd/lib/address.ts";
import { isIpv6 } from "@k8sd/lib/ip.ts";
import { defaultPorts } from "../../../core/config/defaults.ts";
import { renderChain } from "../firewall/nft-table.ts";
import type { NatLayout } from "./nat-layout.ts";

/** Connections to the kubelet at an address go to a listener of k8sd instead. */
export interface Diversion {
  readonly address: string;
  readonly to: HostPort;
}

const familyOf = (text: string): string => (isIpv6(text) ? "ip6" : "ip");

/**
 * Renders the rules of a relay. Workers behind NAT reach Pods and nodes through it, but nothing else in its network. Packets to
 * nodes get the relay's address, because the network between the nodes may not know the addresses of Pods.
 */
export function renderRelayRules(
  { behind, nodeAddresses }: Pick<NatLayout, "behind" | "nodeAddresses">,
  podCidrs: readonly string[],
  diversions: readonly Diversion[],
  tunnelPort: number,
): string {
  const perFamily = podCidrs.map((range) => {
    const ip = familyOf(range);
    const listOf = (all: readonly string[]): string => all.filter((each) => familyOf(each) === ip).join(", ");
    const leaving = `${ip} saddr { ${listOf(behind.flatMap((member) => member.podCidrs))} } ${ip} daddr != ${range}`;
    const nodes = listOf(nodeAddresses);
    return {
      drop: `${leaving}${nodes === "" ? "" : ` ${ip} daddr != { ${nodes} }`} counter drop`,
      // With the relay's address, the node would accept any inner packet.
      dropTunnel: `${leaving} udp dport ${tunnelPort} counter drop`,
      masquerade: `${leaving} masquerade`,
    };
  });
  const divert = diversions.map(({ address, to }) => {
    const ip = familyOf(address);
    return `${ip} daddr ${address} tcp dport ${defaultPorts.kubelet} dnat ${ip} to ${hostPort(to.host, to.port)}`;
  });
  const chain = (type: string, hook: string, priority: number, rules: readonly string[]): string =>
    renderChain(hook, [`type ${type} hook ${hook} priority ${priority}; policy accept;`, ...rules]);
  return [
    chain("filter", "forward", -4, [
      ...perFamily.map(({ dropTunnel }) => dropTunnel),
      // Responses go to the clients of node ports too.
      "ct direction reply accept",
      ...perFamily.map(({ drop }) => drop),
    ]),
    chain(
      "nat",
      "postrouting",
      101,
      perFamily.map(({ masquerade }) => masquerade),
    ),
    // kube-apiserver calls from this node, and metrics-server from a Pod.
    ...(divert.length === 0 ? [] : ["output", "prerouting"].map((hook) => chain("nat", hook, -99, divert))),
  ].join("");
}
