import type { Original } from "../../../core/node/context.ts";
import type { Journal } from "../../../core/node-db/journal.ts";
import { type Bare, operationType, type Plan, storedAsIs } from "../../../core/operations/plan.ts";
import { readPlan } from "../../../core/operations/stored-plan.ts";

export interface LeaveInput {
  readonly name: string;
  /**
   * asks: the cluster removes the node before it cleans up. tells: the node informs the cluster if possible. knows: the
   * cluster has already removed the node.
   */
  readonly cluster: "asks" | "tells" | "knows";
  /** True when etcd loses its quorum without this member. */
  readonly standsStill?: true;
  /** Set on a copy of a running node, whose membership stays. */
  readonly original?: Original;
}

export type LeaveStep =
  | Bare<"tell-cluster">
  | Bare<"await-removal">
  | Bare<"stop-services">
  | Bare<"take-back">
  | Bare<"forget-cluster">;

export const leaveOperation = operationType<LeaveStep, LeaveInput>("leave");
export const storedLeave = storedAsIs<LeaveInput>();

/** A copy that was interrupted while it left is still a copy, whether or not the original answers now. */
export function originalOfLeave(journal: Pick<Journal, "unfinished">): Original | undefined {
  const leave = journal.unfinished().find(({ kind }) => kind === leaveOperation.kind);
  return leave && storedLeave.read(readPlan(leave.plan, storedLeave).input).original;
}

/**
 * Removes this node from its cluster and undoes its bootstrap or join. The first step is the point of no return. The
 * node deletes its membership last, so that a crash resumes the rest.
 */
export function planLeave(input: LeaveInput, requestId: string): Plan<LeaveStep, LeaveInput, undefined> {
  const cost =
    input.standsStill === undefined ? "" : "; etcd loses its quorum, so the cluster stops until 'k8s recover'";
  const steps: LeaveStep[] = [
    ...(input.cluster === "knows"
      ? []
      : [{ kind: "tell-cluster", title: `Inform the cluster${cost}`, args: null } as const]),
    ...(input.cluster === "asks"
      ? [{ kind: "await-removal", title: "Wait for the cluster to remove the node", args: null } as const]
      : []),
    { kind: "stop-services", title: "Stop the services", args: null },
    { kind: "take-back", title: "Remove the node's files", args: null },
    { kind: "forget-cluster", title: "Forget the cluster", args: null },
  ];
  return {
    operation: leaveOperation,
    requestId,
    input,
    steps,
    commit: 0,
    result: {},
  };
}
