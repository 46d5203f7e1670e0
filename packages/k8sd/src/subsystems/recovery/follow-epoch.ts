import { randomUUID } from "node:crypto";
import type { ClusterEpoch, MembershipResponse } from "@k8sd/api-types";
import { withDeadline } from "@k8sd/lib/wait.ts";
import type { Logger } from "pino";
import type { Paths } from "../../core/host/paths.ts";
import type { Notice, Notices } from "../../core/node/notices.ts";
import type { LocalNode, Self } from "../../core/node/record.ts";
import { changeNode } from "../../core/node/spec.ts";
import type { Audit } from "../../core/node-db/audit.ts";
import type { IdentityStore } from "../../core/node-db/identity.ts";
import type { Journal } from "../../core/node-db/journal.ts";
import { recordAudit, systemActor } from "../../core/node-db/record-audit.ts";
import type { Controller } from "../../core/operations/controller.ts";
import type { Runner } from "../../core/operations/runner.ts";
import type { Answer, ControlPlanePeers } from "../../core/peers/control-planes.ts";
import { interpretMembership } from "../../core/peers/interpret-membership.ts";
import { joiningDatastore, planRejoin, rejoinMs } from "./plan.ts";
import { backupDirectory, comesAfter } from "./survey.ts";

export interface FollowEpochDeps {
  readonly paths: Paths;
  /** Undefined until this node is a member. */
  readonly member: () => Self | undefined;
  readonly copies: Pick<ControlPlanePeers, "epoch" | "epochs" | "others" | "own" | "clientFor">;
  readonly audit: Pick<Audit, "record">;
  readonly notices: Pick<Notices, "set">;
  readonly identity: Pick<IdentityStore<LocalNode>, "commit">;
  /** Start time of the running etcd; undefined when it does not run. */
  readonly etcdStartedAt: (signal: AbortSignal) => Promise<number | undefined>;
  readonly log: Logger;
  readonly now: () => number;
  readonly runner: Pick<Runner, "start" | "recover">;
  readonly journal: Pick<Journal, "unfinished">;
}

/** The control plane has just answered another request. */
const membershipMs = 8_000;

/**
 * Asks the other control planes whether the cluster continues in a later epoch than this node's, and rejoins it if so.
 * Only answers from control planes of this cluster count.
 */
export async function rejoinIfBehind(deps: FollowEpochDeps, signal: AbortSignal): Promise<"in step" | "rejoined"> {
  if (deps.journal.unfinished().some(({ kind }) => kind === "rejoin")) {
    await deps.runner.recover();
    return "rejoined";
  }
  const self = deps.member();
  if (self === undefined || self.node.spec.role === "worker" || self.node.spec.datastore.engine !== "etcd") {
    return "in step";
  }
  const own = deps.copies.epoch(self).cluster;
  const epochs = await deps.copies.epochs(self, signal);
  const later = epochs.filter(({ cluster }) => comesAfter(cluster, own));
  const declined = later.find(({ cluster }) => isDeclined(self, cluster));
  // No answer proves nothing, so keep the notice.
  if (epochs.length > 0) deps.notices.set(condition, declined && declinedNotice(declined));
  if (later.every(({ cluster }) => isDeclined(self, cluster))) return "in step";
  // This request is more expensive for the peers, so it comes last.
  const answers = await deps.copies.others(self, signal);
  const latest = latestOf(self, answers);
  if (latest === undefined) return "in step";
  if (await workedDuringRecovery(self, latest, deps, signal)) return decline(self, latest, deps);
  const { address = "" } = answers.find(({ copy }) => copy === latest) ?? {};
  const link = await deps.copies.clientFor(address);
  const membership = await link.membership(withDeadline(signal, membershipMs));
  if (interpretMembership(self.node, membership) !== "member") {
    deps.notices.set(condition, notMemberNotice(latest, membership));
    return "in step";
  }
  const { epoch } = latest.cluster;
  deps.log.warn({ epoch }, "The cluster was recovered without this node, replacing its data");
  const plan = planRejoin(rejoinInput(self, latest, deps.paths), `Yield to epoch ${epoch}`, randomUUID());
  const run = deps.runner.start(plan, { timeoutMs: rejoinMs });
  const details = { epoch, of: latest.name };
  recordAudit(deps.audit, systemActor, { action: "cluster.rejoin", details }, run.result);
  await run.result;
  return "rejoined";
}

/**
 * True when this side was running at the time of the recovery and still has a quorum: then the recovery split a
 * partitioned cluster, and rejoining would lose what was written here since. When both sides were recovered, one of
 * them has to yield.
 */
async function workedDuringRecovery(
  self: Self,
  to: Copy,
  deps: FollowEpochDeps,
  signal: AbortSignal,
): Promise<boolean> {
  const { recovery, epoch } = to.cluster;
  if (epoch === (self.node.epoch ?? 1)) return false;
  const startedAt = await deps.etcdStartedAt(signal);
  if (startedAt === undefined || recovery === undefined) return false;
  const clockDifference = to.now - deps.now();
  if (startedAt >= recovery.at - clockDifference) return false;
  return (await deps.copies.own(self, signal)).quorum;
}

function decline({ id, clusterId, node }: Self, to: Copy, deps: FollowEpochDeps): "in step" {
  const { audit, identity, log, notices, now } = deps;
  const declined = [...(node.declined ?? []), to.cluster.recovery?.id ?? ""];
  const notice = declinedNotice(to);
  log.error({ recovered: to.name, epoch: to.cluster.epoch }, notice.message);
  notices.set(condition, notice);
  const details = { epoch: to.cluster.epoch, of: to.name };
  audit.record({ actor: systemActor.actor, action: "cluster.decline-recovery", outcome: "ok", details });
  identity.commit({ id, clusterId, node: { ...node, declined } }, now());
  return "in step";
}

const condition = "OneCluster";

function declinedNotice({ name, cluster }: Pick<ClusterEpoch, "name" | "cluster">): Notice {
  return {
    reason: "RecoveryDeclined",
    message: `${cluster.recovery?.by ?? name} was recovered (epoch ${cluster.epoch}) while this side worked, so this node does not follow it, and there are two clusters. Choose one, run 'k8s leave --force' on the nodes of the other, and join them again`,
  };
}

function notMemberNotice({ name, cluster }: Copy, { state }: MembershipResponse): Notice {
  const what = state === "removed" ? "removed this node" : "has no record of this node's membership";
  return {
    reason: "LeftOut",
    message: `the cluster of ${name} (epoch ${cluster.epoch}) ${what}, so this node does not follow it. Run 'k8s leave --force' on this node, then join it again with a new token`,
  };
}

type Copy = NonNullable<Answer["copy"]>;

/** The latest copy with a quorum, because only a working cluster can add this node. */
export function latestOf(self: Self, answers: readonly Answer[]) {
  const { clusterId: id, node } = self;
  const { epoch = 1, recovery } = node;
  const own: Copy["cluster"] = { id, epoch, ...(recovery === undefined ? {} : { recovery }) };
  return answers
    .flatMap(({ copy }) =>
      copy?.quorum && !copy.rejoining && comesAfter(copy.cluster, own) && !isDeclined(self, copy.cluster) ? [copy] : [],
    )
    .reduce<Copy | undefined>(
      (best, copy) => (best === undefined || comesAfter(copy.cluster, best.cluster) ? copy : best),
      undefined,
    );
}

function isDeclined({ node }: Self, { recovery }: Copy["cluster"]): boolean {
  return recovery !== undefined && (node.declined ?? []).includes(recovery.id);
}

function rejoinInput({ id, clusterId, node: before }: Self, to: Copy, paths: Paths) {
  const { recovery: _before, ...rest } = before;
  const after = changeNode(rest, {
    epoch: to.cluster.epoch,
    ...(to.cluster.recovery === undefined ? {} : { recovery: to.cluster.recovery }),
    datastore: joiningDatastore(before.spec, [to]),
  });
  return {
    nodeId: id,
    clusterId,
    after,
    backup: backupDirectory(paths.etcd, to.cluster.epoch, to.cluster.recovery?.by ?? to.name),
  };
}

export interface EpochFollowerDeps extends FollowEpochDeps {
  /** Epoch of the live peers in the mesh; undefined when this node hears no peer. */
  readonly heardEpoch: () => number | undefined;
}

/** Longest time that a node returning after a recovery serves its old data. */
const periodMs = 5_000;
/** Asking each control plane costs a TLS handshake, so it is rare while the mesh reports this node's own epoch. */
const calmPeriodMs = 30_000;

/** Runs beside the member runtime, because a rejoin stops everything else that uses the datastore. */
export function followEpoch(deps: EpochFollowerDeps): Controller {
  return {
    name: "follow-epoch",
    reconcile: async (signal) => {
      await rejoinIfBehind(deps, signal);
      const own = deps.member()?.node.epoch ?? 1;
      return deps.heardEpoch() === own ? calmPeriodMs : periodMs;
    },
  };
}
