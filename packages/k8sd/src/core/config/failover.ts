import { type Problem, problem } from "./problems.ts";
import type { ClusterConfig } from "./types.ts";

const levels = ["off", "stateless", "fenced"] as const;

/** Which Pods leave a dead node. */
export type FailoverLevel = (typeof levels)[number];

export function failoverLevel({ kubelet }: Pick<ClusterConfig, "kubelet">): FailoverLevel {
  return levels.find((level) => level === kubelet.failover) ?? "off";
}

export function failoverProblems({ kubelet: { failover } }: Pick<ClusterConfig, "kubelet">): readonly Problem[] {
  if (failover === undefined || levels.some((level) => level === failover)) return [];
  const message = `failover must be one of: ${levels.join(", ")}`;
  return [problem("failover", message, "Use off, stateless or fenced.", failover)];
}
