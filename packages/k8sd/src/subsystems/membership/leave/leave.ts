import { type LeaveResponse, leaveResponse } from "@k8sd/api-types";
import { AppError } from "@k8sd/lib/app-error.ts";
import { datastoreKind } from "../../../core/components/datastore-kind.ts";
import { refuseLastControlPlane } from "../../../core/ledger/last-control-plane.ts";
import type { Original } from "../../../core/node/context.ts";
import type { LocalNode } from "../../../core/node/record.ts";
import { oncePerRequest } from "../../../core/operations/deferred.ts";
import type { OperationKind } from "../../../core/operations/plan.ts";
import type { OperationRun, Runner } from "../../../core/operations/runner.ts";
import type { KnownMember } from "../../../core/peers/roster.ts";
import { checkQuorumWithout, findLostQuorum } from "../remove/etcd-quorum.ts";
import { type LeaveInput, planLeave } from "./plan.ts";

export interface LeaveOrder {
  readonly force: boolean;
  /** 0 means the maximum. */
  readonly timeoutMs: number;
}

export interface LeaveStarterDeps {
  readonly runner: Pick<Runner, "find" | "start" | "abandon">;
  readonly self: () => LocalNode;
  /** Set on a copy of a running node, which cleans up without a word to the cluster. */
  readonly original: () => Original | undefined;
  readonly members: () => readonly KnownMember[];
}

const maxLeaveMs = 3_600_000;
const quorumCheckMs = 10_000;

/** Removes this node from its cluster. */
export function createLeave(deps: LeaveStarterDeps) {
  const asked = oncePerRequest<LeaveResponse>(deps.runner, (result) => leaveResponse.parse(result ?? {}));

  const abandon = (kinds: readonly OperationKind[]): Promise<void> =>
    deps.runner.abandon(kinds, new AppError("cancelled", "cannot finish: this node is leaving its cluster"));

  async function begin({ force, timeoutMs }: LeaveOrder, requestId: string): Promise<OperationRun> {
    const { spec, nodeId } = deps.self();
    const original = deps.original();
    if (original !== undefined) return start({ name: spec.name, cluster: "knows", original }, requestId, timeoutMs);
    const others = deps
      .members()
      .filter(({ id, role, state }) => id !== nodeId && role === "control-plane" && state === "active");
    const addresses = others.flatMap(({ addresses: [address] }) => (address === undefined ? [] : [address]));
    const votes = spec.role === "control-plane" && spec.datastore.engine === "etcd";
    const etcd = { spec, member: spec, others: addresses };
    if (!force) {
      const leavesSecrets = spec.encryptsSecrets === true && datastoreKind(spec.datastore) === "external";
      refuseLastControlPlane({ ...spec, id: nodeId, state: "active" }, others, "leave with", leavesSecrets);
      if (votes) await checkQuorumWithout(etcd, AbortSignal.timeout(quorumCheckMs));
      return start({ name: spec.name, cluster: "asks" }, requestId, timeoutMs);
    }
    // Also ends a leave without force that is waiting for the cluster.
    await abandon(["leave", "remove", "rejoin"]);
    // An unreachable or single-node etcd has no quorum to lose.
    const costs =
      votes && others.length > 0
        ? await findLostQuorum(etcd, AbortSignal.timeout(quorumCheckMs)).catch(() => undefined)
        : undefined;
    const cost = costs === undefined ? {} : ({ standsStill: true } as const);
    return start({ name: spec.name, cluster: "tells", ...cost }, requestId, timeoutMs);
  }

  function start(input: LeaveInput, requestId: string, timeoutMs: number): OperationRun {
    const plan = planLeave(input, requestId);
    return deps.runner.start(plan, { timeoutMs: Math.min(timeoutMs === 0 ? maxLeaveMs : timeoutMs, maxLeaveMs) });
  }

  return {
    begin,
    leave: (order: LeaveOrder, { requestId }: { readonly requestId: string }): OperationRun<LeaveResponse> =>
      asked.run(requestId, () => begin(order, requestId)),
    /** Cleans up after the cluster has removed this node. */
    wasRemoved: async (requestId: string): Promise<OperationRun> => {
      // These operations need a membership.
      await abandon(["remove", "rejoin"]);
      return start({ name: deps.self().spec.name, cluster: "knows" }, requestId, maxLeaveMs);
    },
  };
}
