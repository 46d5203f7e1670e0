import type { ClusterStatus, OperationStatus } from "@k8sd/api-types";
import { AppError } from "@k8sd/lib/app-error.ts";
import type { AgentCondition, AgentUpgrade } from "./store.ts";

export type Phase =
  | "NotInitialised"
  | "Provisioning"
  | "Provisioned"
  | "Upgrading"
  | "KubeConfigResetting"
  | "Deleting"
  | "Deleted"
  | "Failed";

/** What an operation does to the cluster, in the words of the audit history. */
export const effects: Readonly<Record<string, "Install" | "Upgrade" | "Reset" | "Patch">> = {
  bootstrap: "Install",
  join: "Install",
  restore: "Install",
  upgrade: "Upgrade",
  leave: "Reset",
  configure: "Patch",
};

/** The newest operation that made or ended a cluster on this node, whoever started it. */
export function latestChange(operations: readonly OperationStatus[]): OperationStatus | undefined {
  return operations.find(({ kind }) => effects[kind] === "Install" || effects[kind] === "Reset");
}

/** True while the operation runs or is being undone. */
export const isUnfinished = ({ state }: Pick<OperationStatus, "state">): boolean =>
  state === "running" || state === "undoing";

export interface NodeState {
  /** The newest first. */
  readonly operations: readonly OperationStatus[];
  readonly isMember: boolean;
  /** The installation that a client has cancelled or whose failure it has deleted. */
  readonly dismissed?: string | undefined;
  /** Undefined without a cluster, and while it cannot be read. */
  readonly upgrade?: AgentUpgrade | undefined;
}

/**
 * The upgrade's state, also while it begins: the cluster knows of it only after its snapshot. An operation that failed there is the
 * latest change unless another upgrade runs.
 */
function upgradeOf({ operations, isMember, upgrade }: NodeState): AgentUpgrade {
  const begin = operations.find(({ kind }) => effects[kind] !== "Patch" && effects[kind] !== undefined);
  if (!isMember) return { phase: "none" };
  if (begin?.kind !== "upgrade" || begin.state === "done" || upgrade?.phase === "running") {
    return upgrade ?? { phase: "none" };
  }
  return isUnfinished(begin) ? { phase: "running" } : { phase: "failed", reason: begin.error ?? "" };
}

export function phaseOf(state: NodeState): Phase {
  const { operations, isMember, dismissed } = state;
  const latest = latestChange(operations);
  const installs = latest !== undefined && effects[latest.kind] === "Install";
  if (latest !== undefined && !isMember && latest.id === dismissed)
    return isUnfinished(latest) ? "Deleting" : "Deleted";
  if (latest !== undefined && isUnfinished(latest)) return installs ? "Provisioning" : "Deleting";
  const upgrade = upgradeOf(state).phase;
  if (upgrade === "running") return "Upgrading";
  if (upgrade === "failed") return "Failed";
  if (isMember) return latest === undefined || installs || latest.state === "done" ? "Provisioned" : "Failed";
  if (latest === undefined) return "NotInitialised";
  return installs ? "Failed" : "Deleted";
}

/** Changes restart programs, which the nodes of an upgrade do in turn. @throws AppError during an upgrade */
export function requireNoUpgrade(state: NodeState): void {
  if (phaseOf(state) !== "Upgrading") return;
  throw new AppError("conflict", "cannot change the cluster: it is being upgraded", {
    remedy: "Wait until status.phase is Provisioned.",
  });
}

export type ConditionType =
  | "ClusterReady"
  | "ControlPlaneReady"
  | "NodeReady"
  | "CniAddonReady"
  | "UpgradeSuccess"
  | "DeleteSuccess"
  | "InstallSuccess";

/** A condition without its time. */
export interface Observed {
  readonly type: ConditionType;
  readonly status: "True" | "False";
  readonly reason?: string;
  readonly message?: string;
  readonly severity?: "Error" | "Warning";
}

/** @param status undefined before there is a cluster, and while it cannot be read */
export function conditionsOf(state: NodeState, status: ClusterStatus | undefined): readonly Observed[] {
  const latest = latestChange(state.operations);
  const isFailure = latest !== undefined && !isUnfinished(latest) && latest.state !== "done";
  const failed = isFailure && latest.id !== state.dismissed ? [failureOf(latest)] : [];
  const upgrade = upgradeOf(state);
  const all = status?.conditions ?? [];
  /** Without Kubernetes there is no Node, and k8sd's services stand for it. */
  const node = all.some(({ name }) => name === "NodeReady") ? "NodeReady" : "ServicesRunning";
  const from = (type: ConditionType, names: readonly string[]): Observed => {
    const found = all.filter(({ name }) => names.includes(name));
    const unmet = found.find(({ ok }) => !ok);
    if (unmet !== undefined) return { type, status: "False", reason: unmet.reason, message: unmet.message };
    return { type, status: found.length === 0 ? "False" : "True" };
  };
  const unready = all.find(({ ok, harmless }) => !ok && !harmless);
  const why = unready === undefined ? {} : { reason: unready.reason, message: unready.message };
  return [
    status?.ready ? { type: "ClusterReady", status: "True" } : { type: "ClusterReady", status: "False", ...why },
    from("ControlPlaneReady", ["DatastoreAnswers", "DatastoreWritable", "APIServerReady", "ControlPlaneAnswers"]),
    from("NodeReady", [node]),
    ...(status?.network.enabled && node === "NodeReady"
      ? [from("CniAddonReady", ["NodeReady", "PodNetworkReady", "PodsForwarded"])]
      : []),
    ...(upgrade.phase === "failed" ? [upgradeFailure(upgrade.reason)] : []),
    ...failed,
  ];
}

const upgradeFailure = (message = ""): Observed => ({
  type: "UpgradeSuccess",
  status: "False",
  reason: "UpgradeFailed",
  message,
  severity: "Warning",
});

function failureOf({ kind, error = "" }: OperationStatus): Observed {
  const installs = effects[kind] === "Install";
  return {
    type: installs ? "InstallSuccess" : "DeleteSuccess",
    status: "False",
    reason: installs ? "InstallFailed" : "DeleteFailed",
    message: error,
    severity: installs ? "Error" : "Warning",
  };
}

/** A condition as it is stored and answered. */
export interface TimedCondition extends Observed {
  readonly lastTransitionTime: string;
}

/** Keeps the time of conditions that have not changed. */
export function withTimes(
  observed: readonly Observed[],
  before: readonly AgentCondition[],
  now: number,
): readonly TimedCondition[] {
  return observed.map((condition) => {
    const known = before.find(({ type }) => type === condition.type);
    const isSame =
      known !== undefined &&
      known.status === condition.status &&
      known.reason === condition.reason &&
      known.message === condition.message &&
      known.severity === condition.severity;
    return { ...condition, lastTransitionTime: isSame ? known.lastTransitionTime : new Date(now).toISOString() };
  });
}
