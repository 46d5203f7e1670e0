import { createEtcdClient } from "@k8sd/datastore/client/client.ts";
import type { ListedMember } from "@k8sd/datastore/client/datastore.ts";
import { errorText } from "@k8sd/lib/app-error.ts";
import { poll } from "@k8sd/lib/wait.ts";
import type { Logger } from "pino";
import type { NodeSpec } from "../../../core/components/component.ts";
import { etcd } from "../../../core/components/etcd.ts";
import type { EtcdMemberList, EtcdMembers } from "../../../core/datastore/etcd/member-types.ts";
import { createEtcdMembers } from "../../../core/datastore/etcd/members.ts";
import { removeTree } from "../../../core/host/remove-tree.ts";
import type { ServiceManager } from "../../../core/host/services/service-manager.ts";
import { createLedger } from "../../../core/ledger/ledger.ts";
import { allowNewDatastore, forbidNewDatastore } from "../../../core/node/allow-new-datastore.ts";
import { clientTls } from "../../../core/node/connections.ts";
import { type EtcdSpec, etcdSpec, k8sdPortOf, ownPeerUrl } from "../../../core/node/datastore-spec.ts";
import type { StepContext } from "../../../core/operations/plan.ts";
import { isAbandonedLearner } from "./abandoned-learner.ts";
import { firstStart, hasLog } from "./first-etcd-start.ts";

export interface JoinDatastoreDeps {
  readonly services: Pick<ServiceManager, "apply" | "start" | "stop" | "status" | "logs">;
  readonly log: Logger;
}

/** The new member receives all data. More than this time would exceed etcd's size limit. */
const catchUpMs = 30 * 60_000;
/** Joins run one at a time. Each takes seconds, and an abandoned one ends after ten minutes. */
const queueMs = 15 * 60_000;
/** If the cluster does not answer, it removes the member itself when the reservation expires. */
const removeMs = 20_000;
/** Other members may be restarting, and need this member's vote until then. */
const removeVoterMs = 120_000;
/** Time for the list and for a member that does not answer. */
const listMs = 6_000;

/** Joins etcd as a learner and becomes a voter when it has all data. */
export async function joinDatastore(spec: NodeSpec, context: StepContext, deps: JoinDatastoreDeps): Promise<void> {
  const { signal } = context;
  const datastore = etcdSpec(spec);
  const own = ownPeerUrl(spec, datastore);
  await using members = await connectMembers(spec, datastore);
  const onProgress: StepContext["progress"] = (progress) => context.progress(progress);
  const learner = await members.addLearner({
    name: spec.name,
    peerUrls: [own],
    fresh: true,
    isAbandoned: (other) => isAbandoned(other, spec, datastore, signal),
    signal,
    timeoutMs: queueMs,
    onProgress,
  });
  await allowNewDatastore(spec.paths);
  try {
    await firstStart(spec, context, { services: deps.services, members, id: learner.id });
  } finally {
    await forbidNewDatastore(spec.paths);
  }
  await members.awaitCaughtUp(learner.id, { signal, timeoutMs: catchUpMs, onProgress });
  await members.promote(learner.id, { signal, onProgress });
}

/**
 * Removes the member, then its data, because a member must not return without the entries it confirmed. A member that
 * may be a voter keeps running until it is removed, because one of two members alone has no quorum.
 */
export async function leaveDatastore(spec: NodeSpec, signal: AbortSignal, deps: JoinDatastoreDeps): Promise<void> {
  const datastore = etcdSpec(spec);
  const mayVote = await hasLog(spec);
  try {
    await using members = await connectMembers(spec, datastore);
    const peer = { peerUrl: ownPeerUrl(spec, datastore) };
    await poll(
      async (deadline) => {
        if (mayVote) await deps.services.start(etcd.name, deadline);
        const { members: all } = await members.list({ signal: deadline, timeoutMs: listMs, settled: true });
        if (!all.some(({ peerUrls }) => peerUrls.includes(peer.peerUrl))) return true;
        await members.remove(peer, { signal: deadline, timeoutMs: removeMs });
        return true;
      },
      { what: "remove the member from etcd", deadlineMs: mayVote ? removeVoterMs : removeMs, signal, intervalMs: 500 },
    );
  } catch (error) {
    signal.throwIfAborted();
    deps.log.warn({ error: errorText(error) }, "Cannot remove the member from etcd, leaving it to the cluster");
  }
  await deps.services.stop(etcd.name, signal);
  await removeTree(spec.paths.etcd);
}

/** The quorum's list of the members that this node would join. */
export async function listMembers(spec: NodeSpec, signal: AbortSignal): Promise<EtcdMemberList> {
  await using members = await connectMembers(spec, etcdSpec(spec));
  return await members.list({ signal, timeoutMs: listMs, settled: true });
}

/** Client URLs of the members at the time of the reservation. */
function endpointsOf(spec: NodeSpec, { initialCluster: { peers }, clientPort }: EtcdSpec): readonly string[] {
  return Object.entries(peers)
    .filter(([name]) => name !== spec.name)
    .map(([, url]) => `https://${new URL(url).hostname}:${clientPort}`);
}

async function connectMembers(spec: NodeSpec, datastore: EtcdSpec): Promise<EtcdMembers> {
  return createEtcdMembers({
    endpoints: endpointsOf(spec, datastore),
    ...k8sdPortOf(spec),
    tls: await clientTls(spec),
  });
}

/** Checks if a learner that blocks this join was abandoned. */
async function isAbandoned(
  learner: ListedMember,
  spec: NodeSpec,
  datastore: EtcdSpec,
  signal: AbortSignal,
): Promise<boolean> {
  await using client = createEtcdClient({ endpoints: endpointsOf(spec, datastore), tls: await clientTls(spec) });
  const [members, etcd] = await Promise.all([createLedger(client).members(signal), client.memberList({ signal })]);
  return isAbandonedLearner(learner, { members, etcd, peerPort: datastore.peerPort, self: spec.name });
}
