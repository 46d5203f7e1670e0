import { parseCidrs } from "@k8sd/lib/ip.ts";
import { nodeSubnet } from "../config/pod-ranges.ts";
import type { ClusterConfig } from "../config/types.ts";
import type { MemberRecord } from "./records.ts";

/** A leaving member keeps its Pods until its drain ends, and its Pod subnet until it is removed. */
export const runsPods = ({ state }: Pick<MemberRecord, "state">): boolean => state === "active" || state === "leaving";

export function podCidrsOf(
  config: ClusterConfig,
  { podSubnetIndex }: Pick<MemberRecord, "podSubnetIndex">,
): readonly string[] {
  if (podSubnetIndex === undefined || config.network.enabled === false) return [];
  return parseCidrs(config.network["pod-cidr"] ?? "").map(({ text }) => nodeSubnet(text, podSubnetIndex));
}
