import { join } from "node:path";
import { exists } from "@k8sd/lib/read-file.ts";
import { z } from "zod";
import { networkName, portmapPlugin } from "../../../core/components/cni-config.ts";
import type { NodeSpec } from "../../../core/components/component.ts";
import type { Host } from "../../../core/host/host.ts";
import { readPodResults } from "../cni/pod-results.ts";

/** The plugin's tables in nftables. All networks of the machine share them, and the plugin never removes them. */
export const hostPortTables = ["ip cni_hostport", "ip6 cni_hostport"];

/** What the container runtime remembers of a Pod's network, for the time when it removes it. */
const remembered = z.object({
  containerId: z.string(),
  ifName: z.string(),
  netns: z.string(),
  capabilityArgs: z.object({ portMappings: z.array(z.unknown()).default([]) }).default({ portMappings: [] }),
  result: z.unknown(),
});

/**
 * Writes the firewall rules for the host ports of all Pods again. The network plugin writes them only when a Pod starts, so a
 * flush of the firewall would close these ports for the rest of the Pod's life.
 * @param present the rules in nftables, which the plugin would add a second time
 */
export async function restoreHostPorts(
  node: Pick<NodeSpec, "network">,
  { paths, run }: Pick<Host, "paths" | "run">,
  signal: AbortSignal,
  present = "",
): Promise<void> {
  for (const text of await readPodResults(paths)) {
    const { containerId, ifName, netns, capabilityArgs, result } = remembered.parse(JSON.parse(text));
    const { portMappings } = capabilityArgs;
    if (portMappings.length === 0 || present.includes(containerId) || !(await exists(netns))) continue;
    const config = {
      cniVersion: "1.0.0",
      name: networkName,
      ...portmapPlugin(node),
      snat: true,
      runtimeConfig: { portMappings },
      prevResult: result,
    };
    const env = {
      CNI_COMMAND: "ADD",
      CNI_CONTAINERID: containerId,
      CNI_IFNAME: ifName,
      CNI_NETNS: netns,
      CNI_PATH: paths.cniBin,
    };
    await run([join(paths.cniBin, "portmap")], { signal, env, input: JSON.stringify(config) });
  }
}
