import { randomUUID } from "node:crypto";
import type { ClusterEpoch, DatastoreCopy, RecoverResponse, RecoveryPlan } from "@k8sd/api-types";
import { AppError } from "@k8sd/lib/app-error.ts";
import type { Paths } from "../../core/host/paths.ts";
import { etcdSpec, ownPeerUrl } from "../../core/node/datastore-spec.ts";
import type { Self } from "../../core/node/record.ts";
import { changeNode } from "../../core/node/spec.ts";
import type { Audit } from "../../core/node-db/audit.ts";
import { type Actor, recordAudit } from "../../core/node-db/record-audit.ts";
import { deferredRun } from "../../core/operations/deferred.ts";
import type { OperationRun, Runner } from "../../core/operations/runner.ts";
import type { ControlPlanePeers } from "../../core/peers/control-planes.ts";
import type { FindDataLoss } from "./find-data-loss.ts";
import { planRecover, type RecoverInput } from "./plan.ts";
import { planRecovery, type Survey } from "./survey.ts";

export interface RecoveryDeps {
  readonly paths: Paths;
  /** This node's membership; throws before a bootstrap or join. */
  readonly member: () => Self;
  readonly copies: ControlPlanePeers;
  readonly findLoss: FindDataLoss;
  readonly audit: Pick<Audit, "record">;
  readonly runner: Pick<Runner, "find" | "start" | "abandon">;
  readonly now: () => number;
}

export interface RecoverOrder {
  readonly force: boolean;
  /** 0 means the maximum. */
  readonly timeoutMs: number;
}

/** Gigabytes take minutes. */
const maxRecoverMs = 3_600_000;

export type Recovery = ReturnType<typeof createRecoveryApi>;

/** Recovers a cluster that has lost its quorum. */
export function createRecoveryApi(deps: RecoveryDeps) {
  async function ownCopy(self: Self, signal: AbortSignal): Promise<DatastoreCopy> {
    const copy = await deps.copies.own(self, signal);
    const loss = copy.engine === "etcd" && !copy.quorum ? await deps.findLoss(signal) : undefined;
    return loss === undefined ? copy : { ...copy, loss };
  }

  async function survey(self: Self, signal: AbortSignal): Promise<Survey> {
    const [own, others] = await Promise.all([ownCopy(self, signal), deps.copies.others(self, signal)]);
    return { self: own, address: self.node.spec.k8sdAddress, others, backups: deps.paths.etcd };
  }

  async function begin({ force, timeoutMs }: RecoverOrder, requestId: string): Promise<OperationRun> {
    const limit = Math.min(timeoutMs === 0 ? maxRecoverMs : timeoutMs, maxRecoverMs);
    const self = deps.member();
    const seen = await survey(self, AbortSignal.timeout(limit));
    const plan = planRecovery(seen);
    if (plan.refusal !== undefined && !(force && plan.refusal.forceable)) {
      throw new AppError("conflict", plan.refusal.message, { remedy: plan.refusal.remedy });
    }
    // A removal needs the lost quorum. Any control plane finishes it later from the ledger.
    await deps.runner.abandon(["remove"], new AppError("cancelled", "cannot finish remove: a recovery replaced it"));
    const result: RecoverResponse = { epoch: plan.epoch.to, backup: plan.backup, rejoin: [...plan.rejoin] };
    return deps.runner.start(planRecover(inputOf(self, seen.self, plan), { ...result }, requestId), {
      timeoutMs: limit,
    });
  }

  function inputOf({ id, clusterId, node: before }: Self, own: DatastoreCopy, plan: RecoveryPlan): RecoverInput {
    const { term = 0, index = 0 } = own.log ?? {};
    const recovery = { id: randomUUID(), by: own.name, term, index, at: deps.now() };
    const epoch = plan.epoch.to;
    const datastore = etcdSpec(before.spec);
    const alone = changeNode(before, {
      epoch,
      recovery,
      datastore: {
        ...datastore,
        // If the node loses its data, its etcd must not start a new cluster.
        initialCluster: { state: "existing", peers: { [before.spec.name]: ownPeerUrl(before.spec, datastore) } },
      },
    });
    return { nodeId: id, clusterId, before, after: alone, epoch, recovery, backup: plan.backup };
  }

  return {
    /** The epoch of this node. */
    epoch: (): ClusterEpoch => deps.copies.epoch(deps.member()),

    /** This node's copy of the data, for another control plane. */
    copy: (signal: AbortSignal): Promise<DatastoreCopy> => ownCopy(deps.member(), signal),

    plan: async (signal: AbortSignal): Promise<RecoveryPlan> => planRecovery(await survey(deps.member(), signal)),

    recover(
      order: RecoverOrder,
      { requestId, caller }: { readonly requestId: string; readonly caller: Actor },
    ): OperationRun<RecoverResponse> {
      const known = deps.runner.find(requestId);
      const run = deferredRun<RecoverResponse>(
        requestId,
        known === undefined ? begin(order, requestId) : Promise.resolve(known),
      );
      const details = { force: String(order.force), epoch: deps.copies.epoch(deps.member()).cluster.epoch };
      if (known === undefined) recordAudit(deps.audit, caller, { action: "cluster.recover", details }, run.result);
      return run;
    },
  };
}
