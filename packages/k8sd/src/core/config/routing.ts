import { type Problem, problem } from "./problems.ts";
import type { ClusterConfig } from "./types.ts";

type Networked = Pick<ClusterConfig, "network">;

const modes = ["auto", "direct", "tunnel"] as const;

/** How packets of Pods travel between nodes of one network. */
export type RoutingMode = (typeof modes)[number];

export function routingMode({ network }: Networked): RoutingMode {
  return modes.find((mode) => mode === network.routing) ?? "auto";
}

export function routingProblems({ network: { routing } }: Networked): readonly Problem[] {
  if (!routing || modes.some((mode) => mode === routing)) return [];
  const key = "network.routing";
  return [problem(key, `${key} must be one of: ${modes.join(", ")}`, "Use auto, direct or tunnel.", routing)];
}
