import type { MemberRecord } from "../../../core/ledger/records.ts";
import { type Bare, operationType, type Plan } from "../../../core/operations/plan.ts";

/** The member and the kind of its removal. */
export interface RemoveInput {
  readonly member: Pick<MemberRecord, "id" | "name" | "role" | "addresses">;
  readonly force: boolean;
  /** Time limit for the drain. */
  readonly drainMs: number;
  /** End of the caller's timeout, in milliseconds since the Unix epoch. */
  readonly until: number;
}

export type RemoveStep =
  | Bare<"mark-leaving">
  | Bare<"drain">
  | Bare<"leave-datastore">
  | Bare<"delete-node">
  | Bare<"forget-member">;

export interface RemoveFrom {
  readonly kubernetes: boolean;
  readonly managedEtcd: boolean;
  /** True when etcd loses its quorum without the member. */
  readonly standsStill: boolean;
}

export const removeOperation = operationType<RemoveStep, RemoveInput>("remove");

/**
 * Marking the member as leaving is the point of no return. After that any control plane can do the remaining steps from
 * the ledger, and does so when this node fails. A member whose vote etcd needs stays in etcd until 'k8s recover', or
 * until etcd has a quorum without it.
 */
export function planRemove(
  input: RemoveInput,
  cluster: RemoveFrom,
  requestId: string,
): Plan<RemoveStep, RemoveInput, undefined> {
  const { name, role } = input.member;
  const drains = cluster.kubernetes && !input.force;
  const leavesEtcd = cluster.managedEtcd && role === "control-plane" && !cluster.standsStill;
  const last = cluster.standsStill
    ? "End the membership; etcd loses its quorum, so the cluster stops until 'k8s recover'"
    : "End the membership";
  const steps: RemoveStep[] = [
    { kind: "mark-leaving", title: `Mark ${name} as leaving`, args: null },
    ...(drains ? [{ kind: "drain", title: "Drain the node", args: null } as const] : []),
    ...(leavesEtcd ? [{ kind: "leave-datastore", title: "Remove the member from etcd", args: null } as const] : []),
    ...(cluster.kubernetes ? [{ kind: "delete-node", title: "Delete the Kubernetes Node", args: null } as const] : []),
    { kind: "forget-member", title: last, args: null },
  ];
  return {
    operation: removeOperation,
    requestId,
    input,
    steps,
    commit: 0,
    result: {},
  };
}
