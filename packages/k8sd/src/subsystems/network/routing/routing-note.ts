import type { RoutingMode } from "../../../core/config/routing.ts";
import type { Notice } from "../../../core/node/notices.ts";
import type { Way } from "./tunnel-choice.ts";

/** How many nodes a message names. */
const named = 5;

const notes: Readonly<Record<RoutingMode, { way: Way; reason: string; text: (nodes: string) => string }>> = {
  auto: {
    way: "tunnel",
    reason: "SwitchedToTunnel",
    text: (nodes) =>
      `Packets to the Pods of ${nodes} go through a tunnel, because the direct route lost them. Most clouds drop packets with Pod addresses. To use tunnels between all nodes from the start, run 'k8s set network.routing=tunnel'.`,
  },
  direct: {
    way: "remote",
    reason: "OtherNetwork",
    text: (nodes) =>
      `network.routing=direct has no effect for ${nodes}: a router or VPN is in between, so packets to these Pods go through a tunnel.`,
  },
  tunnel: {
    way: "direct",
    reason: "NoTunnelYet",
    text: (nodes) =>
      `network.routing=tunnel has no effect for ${nodes} yet: packets go directly until k8sd on both nodes has said that it knows this key. Upgrade nodes with an earlier release.`,
  },
};

/** Names the nodes to which packets do not travel as `network.routing` suggests. */
export function routingNote(
  mode: RoutingMode,
  routes: readonly { readonly node: string; readonly way: Way | undefined }[],
): Notice | undefined {
  const { way, reason, text } = notes[mode];
  const nodes = [...new Set(routes.flatMap((route) => (route.way === way ? [route.node] : [])))];
  if (nodes.length === 0) return undefined;
  const rest = nodes.length > named ? ` and ${nodes.length - named} more` : "";
  return { reason, message: text(nodes.slice(0, named).join(", ") + rest), harmless: true };
}
