import { splitHostPort } from "@k8sd/lib/address.ts";
import { isIpv6 } from "@k8sd/lib/ip.ts";
import { bridgeName } from "../../../core/components/cni-config.ts";
import type { NodeSpec } from "../../../core/components/component.ts";
import { portNeeds } from "../../../core/components/ports.ts";
import { wireguardLink } from "../routing/wireguard.ts";
import { renderChain } from "./nft-table.ts";

/** A chain of k8sd in the machine's firewall. `remove-firewall-rules.ts` finds it by its prefix. */
export interface PodChain {
  readonly table: "filter" | "nat";
  readonly name: string;
  /** The built-in chain that jumps to it. */
  readonly from: "FORWARD" | "INPUT" | "OUTPUT" | "POSTROUTING";
  /** "first": before the rules of others, but after those of Kubernetes, which refuse Services without Pods. */
  readonly place: "first" | "last";
  /** As `iptables -S` prints them, without `-A` and the chain. */
  readonly rules: readonly string[];
}

/**
 * What Pods need of the machine's firewall. Firewalls and Docker refuse to forward packets that no rule accepts, so the
 * traffic of Pods is accepted here, whatever the policy is.
 */
export function podChains(node: NodeSpec, family: 4 | 6): readonly PodChain[] {
  const ofFamily = (cidr: string): boolean => isIpv6(cidr) === (family === 6);
  const own = node.network.nodePodCidrs.filter(ofFamily);
  const all = node.network.podCidrs.filter(ofFamily);
  if (own.length === 0) return [];
  const ports = nodePorts(node).join(",");
  return [
    {
      table: "nat",
      name: "K8SD-MASQUERADE",
      from: "POSTROUTING",
      place: "last",
      // Pod addresses are not routable outside the cluster, so traffic of this node's Pods to the outside gets the
      // node's address. Other nodes do the same for their own Pods.
      rules: own.flatMap((cidr) => all.map((range) => `-s ${cidr} ! -d ${range} -j MASQUERADE`)),
    },
    {
      table: "filter",
      name: "K8SD-FORWARD",
      from: "FORWARD",
      place: "first",
      rules: all.flatMap((range) => [`-s ${range} -j ACCEPT`, `-d ${range} -j ACCEPT`]),
    },
    {
      table: "filter",
      name: "K8SD-INPUT",
      from: "INPUT",
      place: "first",
      rules: [
        // IPv6 finds neighbours with packets that a firewall sees.
        ...(family === 6 ? [`-i ${bridgeName} -p ipv6-icmp -j ACCEPT`] : []),
        ...own.flatMap((cidr) => [
          // DNAT: sent to a Service whose endpoint is this node, such as `kubernetes`.
          `-s ${cidr} -i ${bridgeName} -m conntrack --ctstate RELATED,ESTABLISHED,DNAT -j ACCEPT`,
          `-s ${cidr} -i ${bridgeName} -p tcp -m multiport --dports ${ports} -j ACCEPT`,
        ]),
        // Nobody opens ports on a worker behind NAT, and only nodes can send through WireGuard.
        ...(node.behindNat ? [`-i ${wireguardLink} -p tcp -m multiport --dports ${ports} -j ACCEPT`] : []),
      ],
    },
    {
      table: "filter",
      name: "K8SD-OUTPUT",
      from: "OUTPUT",
      place: "first",
      // kubelet probes Pods, and kube-apiserver calls their webhooks.
      rules: [
        ...(family === 6 ? [`-o ${bridgeName} -p ipv6-icmp -j ACCEPT`] : []),
        ...all.map((range) => `-d ${range} -j ACCEPT`),
      ],
    },
  ];
}

/** The masquerading of `podChains` for nftables. Rules that accept packets would not overrule the tables of others. */
export function renderPodTable({ podCidrs, nodePodCidrs }: NodeSpec["network"]): string {
  const rules = nodePodCidrs.flatMap((cidr) => {
    const ip = isIpv6(cidr) ? "ip6" : "ip";
    const ranges = podCidrs.filter((range) => isIpv6(range) === isIpv6(cidr));
    return ranges.map((range) => `${ip} saddr ${cidr} ${ip} daddr != ${range} masquerade`);
  });
  // After the rules of others, as in iptables.
  return renderChain("masquerading", ["type nat hook postrouting priority 110; policy accept;", ...rules]);
}

/** Ports of this node that Pods use: those of the Kubernetes API, kubelet and k8sd. */
export function nodePorts(node: NodeSpec): readonly number[] {
  const needs = portNeeds(node, ["kube-apiserver", "k8s-apiserver-proxy", "kubelet"]);
  const ports = [splitHostPort(node.k8sdAddress)?.port ?? [], needs.map(({ port }) => port)].flat();
  return [...new Set(ports)].sort((a, b) => a - b);
}

/**
 * Input for `iptables-restore --noflush` that puts a chain and the jump to it right; empty when both are.
 * @param from rules of the built-in chain, as `iptables -S` prints them
 * @param present the chain itself in the same form; empty when it is missing
 */
export function planChain(chain: PodChain, from: string, present: string): string {
  const jump = `-A ${chain.from} -j ${chain.name}`;
  const rules = chain.rules.map((rule) => `-A ${chain.name} ${rule}`);
  const jumps = rulesIn(from);
  const others = jumps.filter((line) => line !== jump);
  const ofKubernetes = (lines: readonly string[]): number => lines.findLastIndex((line) => / -j KUBE-/.test(line));
  const at = jumps.indexOf(jump);
  const inPlace = others.length === jumps.length - 1 && (chain.place === "last" || ofKubernetes(jumps) < at);
  if (inPlace && rulesIn(present).join("\n") === rules.join("\n")) return "";
  const position = chain.place === "last" ? others.length : ofKubernetes(others) + 1;
  return [
    `*${chain.table}`,
    // Creates the chain, or empties it.
    `:${chain.name} - [0:0]`,
    ...rules,
    ...(inPlace
      ? []
      : [
          ...jumps.filter((line) => line === jump).map((line) => line.replace("-A", "-D")),
          `-I ${chain.from} ${position + 1} -j ${chain.name}`,
        ]),
    "COMMIT",
    "",
  ].join("\n");
}

/** The rules of one chain in the output of `iptables -S`. */
export function rulesOf(chain: string, printed: string): string {
  return printed
    .split("\n")
    .filter((line) => line.startsWith(`-A ${chain} `))
    .join("\n");
}

function rulesIn(printed: string): readonly string[] {
  return printed.split("\n").filter((line) => line.startsWith("-A "));
}
