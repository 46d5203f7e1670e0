import { isIpv6 } from "@k8sd/lib/ip.ts";
import type { NodeSpec } from "../../../core/components/component.ts";
import { nodePorts } from "./pod-rules.ts";

const [forward, input] = ["k8sd-forward", "k8sd-input"];
/** Names of k8sd's policies in firewalld. */
export const firewalldPolicies: readonly string[] = [forward, input];

/** Renders the files by the names of their policies. They accept what `podChains` accepts in iptables. */
export function renderFirewalldPolicies(node: NodeSpec): ReadonlyMap<string, string> {
  const { podCidrs, nodePodCidrs } = node.network;
  const forwarded = podCidrs.flatMap((cidr) => [accept("source", cidr), accept("destination", cidr)]);
  // Through WireGuard, other nodes call a worker behind NAT from their Pod ranges.
  const received = (node.behindNat ? podCidrs : nodePodCidrs).flatMap((cidr) =>
    nodePorts(node).map((port) => accept("source", cidr, `<port port="${port}" protocol="tcp"/>`)),
  );
  return new Map([
    [forward, policy("ANY", forwarded)],
    [input, policy("HOST", received)],
  ]);
}

function accept(side: "source" | "destination", cidr: string, port = ""): string {
  return `  <rule family="${isIpv6(cidr) ? "ipv6" : "ipv4"}"><${side} address="${cidr}"/>${port}<accept/></rule>\n`;
}

/** A policy with a negative priority comes before the zones. */
function policy(to: "ANY" | "HOST", rules: readonly string[]): string {
  return `<?xml version="1.0" encoding="utf-8"?>
<policy target="CONTINUE" priority="-1">
  <description>Packets of Kubernetes Pods. k8sd writes this file and replaces changes.</description>
  <ingress-zone name="ANY"/>
  <egress-zone name="${to}"/>
${rules.join("")}</policy>
`;
}
