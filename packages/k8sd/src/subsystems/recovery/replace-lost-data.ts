import { randomUUID } from "node:crypto";
import { join } from "node:path";
import type { DatastoreCopy } from "@k8sd/api-types";
import { withDeadline } from "@k8sd/lib/wait.ts";
import type { Logger } from "pino";
import type { NodeSpec } from "../../core/components/component.ts";
import type { EtcdMemberList } from "../../core/datastore/etcd/member-types.ts";
import { etcdSpec, ownPeerUrl } from "../../core/node/datastore-spec.ts";
import type { Notices } from "../../core/node/notices.ts";
import type { Self } from "../../core/node/record.ts";
import { changeNode } from "../../core/node/spec.ts";
import type { Audit } from "../../core/node-db/audit.ts";
import { recordAudit, systemActor } from "../../core/node-db/record-audit.ts";
import type { Controller } from "../../core/operations/controller.ts";
import type { Runner } from "../../core/operations/runner.ts";
import type { Answer, ControlPlanePeers } from "../../core/peers/control-planes.ts";
import { interpretMembership } from "../../core/peers/interpret-membership.ts";
import type { FindDataLoss } from "./find-data-loss.ts";
import { joiningDatastore, planRejoin, rejoinMs } from "./plan.ts";
import { comesAfter } from "./survey.ts";

export interface LostDataDeps {
  /** Undefined until this node is a member. */
  readonly member: () => Self | undefined;
  readonly isBusy: () => boolean;
  readonly findLoss: FindDataLoss;
  readonly copies: Pick<ControlPlanePeers, "epoch" | "others" | "clientFor">;
  /** The quorum's list of etcd's members, from the peers in this spec. */
  readonly etcdMembers: (spec: NodeSpec, signal: AbortSignal) => Promise<EtcdMemberList>;
  readonly runner: Pick<Runner, "start">;
  readonly audit: Pick<Audit, "record">;
  readonly notices: Pick<Notices, "set">;
  readonly log: Pick<Logger, "warn">;
  readonly now: () => number;
}

const periodMs = 5_000;
/** The control plane has just responded to another request. */
const membershipMs = 8_000;
const condition = "EtcdMemberHasData";

/**
 * Lets an etcd member that lost its data join again as a learner. It changes nothing unless the other members have a quorum
 * without it. Runs beside the member runtime, because a rejoin stops it.
 */
export function replaceLostData(deps: LostDataDeps): Controller {
  const { copies, notices } = deps;

  /** @returns what is lost and what happens next; undefined when there is nothing to report */
  async function check(self: Self, signal: AbortSignal): Promise<string | undefined> {
    const loss = await deps.findLoss(signal);
    if (loss === undefined) return undefined;
    const others = await copies.others(self, signal);
    // An only member has nobody to copy from.
    if (others.length === 0) return undefined;
    const own = copies.epoch(self).cluster;
    const isPeer = ({ cluster }: DatastoreCopy): boolean =>
      cluster.id === own.id && !comesAfter(own, cluster) && !comesAfter(cluster, own);
    const peers = others.filter(({ copy }) => copy !== undefined && isPeer(copy) && !copy.rejoining);
    const working = peers.filter(({ copy }) => copy?.quorum);
    const [first] = working;
    if (first === undefined) {
      // follow-epoch.ts joins a later epoch, or reports why it does not.
      const isBehind = others.some(({ copy }) => copy?.quorum && comesAfter(copy.cluster, own));
      return isBehind ? loss : `${loss}. ${withoutQuorum(peers, others)}`;
    }

    const membership = await (await copies.clientFor(first.address)).membership(withDeadline(signal, membershipMs));
    if (membership.state !== "active" || interpretMembership(self.node, membership) !== "member") return undefined;
    const sources = working.flatMap(({ copy }) => copy ?? []);
    const after = changeNode(self.node, { datastore: joiningDatastore(self.node.spec, sources) });
    const { members, quorum } = await deps.etcdMembers(after.spec, signal);
    const url = ownPeerUrl(after.spec, etcdSpec(after.spec));
    // A member that still responds may be a part of the quorum.
    if (members.some(({ peerUrls, health }) => peerUrls.includes(url) && health.ok)) return undefined;
    if (!quorum.has) return `${loss}. ${withoutQuorum(peers, others)}`;
    // Another operation may have changed the node while the others were asked.
    if (deps.isBusy() || deps.member()?.node !== self.node) return loss;

    const time = new Date(deps.now()).toISOString().replaceAll(/[-:]|\.\d+/g, "");
    const backup = join(after.spec.paths.etcd, `damaged-${time}`);
    deps.log.warn({ loss, backup }, "The etcd member lost its data, joining again");
    report(`${loss}. k8sd is copying the data from the other control planes; 'k8s operations' shows the progress`);
    const input = { nodeId: self.id, clusterId: self.clusterId, after, backup };
    const run = deps.runner.start(planRejoin(input, "Give up the member's data", randomUUID()), {
      timeoutMs: rejoinMs,
    });
    recordAudit(deps.audit, systemActor, { action: "cluster.rejoin", details: { loss, backup } }, run.result);
    await run.result;
    return undefined;
  }

  function report(message: string | undefined): void {
    notices.set(condition, message === undefined ? undefined : { reason: "DataLost", message, rootCause: true });
  }

  return {
    name: "replace-lost-data",
    reconcile: async (signal) => {
      // Operations move the data themselves.
      if (deps.isBusy()) return periodMs;
      const self = deps.member();
      const hasEtcd = self?.node.spec.role === "control-plane" && self.node.spec.datastore.engine === "etcd";
      report(hasEtcd ? await check(self, signal) : undefined);
      return periodMs;
    },
  };
}

/** @param peers the control planes of this epoch that responded */
function withoutQuorum(peers: readonly Answer[], others: readonly Answer[]): string {
  const names = (answers: readonly Answer[]): string => answers.map(({ name }) => name).join(", ");
  const holders = peers.filter(({ copy }) => copy?.log !== undefined && copy.loss === undefined);
  const silent = others.filter(({ copy }) => copy === undefined);
  const waits = "This node joins etcd again when the others have a quorum";
  const where = holders.length === 1 ? names(holders) : `one of ${names(holders)}`;
  const last =
    holders.length === 0 ? "restore a snapshot with 'k8s snapshot restore'" : `run 'k8s recover' on ${where}`;
  if (silent.length > 0) return `${waits}. Start ${names(silent)}; if that is not possible, ${last}`;
  if (holders.length > (others.length + 1) / 2)
    return `${waits}. Run 'k8s status' on ${where} to see why they have none`;
  return `${waits}. Too few of them have the data, so ${last}`;
}
