import { join } from "node:path";
import { isIpv6 } from "@k8sd/lib/ip.ts";
import type { TextFileSpec } from "@k8sd/lib/write-file.ts";
import { z } from "zod";
import type { NodeSpec } from "./component.ts";

/** Name of the built-in network for the container runtime and the plugins. */
export const networkName = "k8sd";
/** Bridge that connects the node's Pods. */
export const bridgeName = "cni0";

/**
 * The container runtime uses the file whose name sorts first. This one comes before files that other networks left, such as
 * 05-cilium and 10-flannel, and after 00-multus, which adds networks to the one that follows it.
 */
export const cniConfigName = "01-k8sd.conflist";
/** The name in earlier versions. */
export const formerCniConfigName = "10-k8sd.conflist";

/** True for the configuration of a network with another name than k8sd's. */
export function isOtherNetwork(text: string): boolean {
  try {
    return z.object({ name: z.string() }).parse(JSON.parse(text)).name !== networkName;
  } catch {
    return false;
  }
}

/** By itself, the plugin for host ports takes iptables whenever the program exists, even if the kernel lacks its modules. */
export function portmapPlugin({ network }: Pick<NodeSpec, "network">) {
  return { type: "portmap", ...(network.firewall === "nftables" && { backend: "nftables" }) };
}

/** MTU on a worker behind NAT. It is the smallest for IPv6, and fits into WireGuard on DSL and mobile networks. */
export const natMtu = 1280;

/** The plugin's default. */
const defaultMtu = 1500;

/** Pods send packets that fit into the connection between the nodes. */
function podMtu({ addresses, machine }: NodeSpec): number {
  const found = addresses.flatMap((address) => machine.mtus[address] ?? []);
  return found.length === 0 ? defaultMtu : Math.min(...found);
}

/**
 * The built-in network of a node: a bridge, addresses from the node's Pod ranges, host ports and bandwidth limits. No file
 * while the node has no range or another network is in use.
 */
export function renderCniConfig(node: NodeSpec): readonly TextFileSpec[] {
  const { nodePodCidrs } = node.network;
  const mtu = node.behindNat ? natMtu : podMtu(node);
  if (nodePodCidrs.length === 0) return [];
  const config = {
    cniVersion: "1.0.0",
    name: networkName,
    plugins: [
      {
        type: "bridge",
        bridge: bridgeName,
        isGateway: true,
        // Replaces the address that an earlier cluster left on a bridge of the same name.
        forceAddress: true,
        // Lets a Pod reach itself through its Service.
        hairpinMode: true,
        // The plugin would masquerade traffic to Pods of other nodes too; `pod-rules.ts` excludes it.
        ipMasq: false,
        ...(mtu === defaultMtu ? {} : { mtu }),
        ipam: {
          type: "host-local",
          dataDir: join(node.paths.cniState, "networks"),
          ranges: nodePodCidrs.map((subnet) => [{ subnet }]),
          routes: nodePodCidrs.map((cidr) => ({ dst: isIpv6(cidr) ? "::/0" : "0.0.0.0/0" })),
        },
      },
      { ...portmapPlugin(node), capabilities: { portMappings: true }, snat: true },
      { type: "bandwidth", capabilities: { bandwidth: true } },
    ],
  };
  return [
    {
      path: join(node.paths.cniConf, cniConfigName),
      content: `${JSON.stringify(config, undefined, 2)}\n`,
      mode: 0o600,
    },
  ];
}
