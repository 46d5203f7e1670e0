import { validCidrs } from "@k8sd/lib/ip.ts";
import { nodePrefix } from "../config/pod-ranges.ts";
import type { ClusterConfig } from "../config/types.ts";

/** More nodes than any cluster has. */
const maxCount = 65_536;

/** The number of nodes that can get a Pod subnet. */
export function podSubnetCount({ network }: Pick<ClusterConfig, "network">): number {
  const counts = validCidrs(network["pod-cidr"] ?? "").map(
    ({ family, prefix }) => 2 ** Math.max(0, nodePrefix[family] - prefix),
  );
  // Another network plugin assigns Pod subnets itself.
  return network.enabled === false ? maxCount : Math.min(maxCount, ...counts);
}

/** The smallest free number; undefined when all below `limit` are taken. */
export function lowestFree(taken: Iterable<number>, limit: number): number | undefined {
  const used = new Set(taken);
  for (let index = 0; index < limit; index += 1) if (!used.has(index)) return index;
  return undefined;
}
