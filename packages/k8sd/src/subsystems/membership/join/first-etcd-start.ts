import { rm } from "node:fs/promises";
import { join } from "node:path";
import { AppError } from "@k8sd/lib/app-error.ts";
import { poll } from "@k8sd/lib/wait.ts";
import type { NodeSpec } from "../../../core/components/component.ts";
import { etcd } from "../../../core/components/etcd.ts";
import { initialCluster } from "../../../core/datastore/etcd/member-facts.ts";
import type { EtcdMembers } from "../../../core/datastore/etcd/member-types.ts";
import { readMemberId } from "../../../core/datastore/etcd/wal.ts";
import { readReason } from "../../../core/host/services/reason-in-log.ts";
import type { ServiceManager } from "../../../core/host/services/service-manager.ts";
import { etcdSpec, ownPeerUrl } from "../../../core/node/datastore-spec.ts";
import type { StepContext } from "../../../core/operations/plan.ts";

export interface FirstStartDeps {
  readonly services: Pick<ServiceManager, "apply" | "start" | "stop" | "status" | "logs">;
  readonly members: Pick<EtcdMembers, "list">;
  /** The ID that the cluster gave the new member. */
  readonly id: bigint;
}

type Peers = Readonly<Record<string, string>>;

/** etcd creates its log within a second, and much later on an overloaded machine. */
const startMs = 120_000;
const intervalMs = 100;
/** Time for the list and for a member that does not answer. */
const listMs = 6_000;
/** etcd may end once or twice with correct arguments when another member lags behind. */
const maxRestarts = 5;

/**
 * Starts a new etcd member until it has a log. A new member compares its `--initial-cluster` with the members that
 * others report, and ends when they differ. Members may change before its first start, so the list is updated until
 * then.
 *
 * It also takes its ID from another member. A member that has just restarted may still report an earlier membership at
 * this address. The new member would be rejected for ever with that ID, so its data is deleted and it starts again.
 */
export async function firstStart(spec: NodeSpec, context: StepContext, deps: FirstStartDeps): Promise<void> {
  const { services, members } = deps;
  const datastore = etcdSpec(spec);
  const self = { name: spec.name, peerUrl: ownPeerUrl(spec, datastore) };
  let started: string | undefined;

  async function startWith(peers: Peers, signal: AbortSignal): Promise<void> {
    if (started !== undefined) {
      context.progress({ done: 0, of: 1, note: "restarting etcd because the cluster's members have changed" });
      await services.stop(etcd.name, signal);
    }
    const joining: NodeSpec = { ...spec, datastore: { ...datastore, initialCluster: { state: "existing", peers } } };
    await services.apply(etcd.render(joining).service, signal);
    await services.start(etcd.name, signal);
    started = textOf(peers);
  }

  async function startOver(signal: AbortSignal): Promise<void> {
    context.progress({ done: 0, of: 1, note: "restarting etcd because it used the ID of a removed member" });
    await services.stop(etcd.name, signal);
    await rm(join(dataOf(spec), "member"), { recursive: true, force: true });
    started = undefined;
  }

  async function failIfBroken(signal: AbortSignal): Promise<void> {
    const { state, restarts = 0, reason = state } = await services.status(etcd.name, signal);
    if (state === "running" || restarts < maxRestarts) return;
    const line = await readReason(services, etcd.name, signal);
    throw new AppError(
      "conflict",
      `cannot start etcd: ${reason}${line === undefined ? "" : `; its log says: ${line}`}`,
      {
        remedy: "See the log of etcd and the extra arguments in the join configuration.",
      },
    );
  }

  await poll(
    async (signal) => {
      const begun = started === undefined ? undefined : await readMemberId(dataOf(spec));
      if (begun === deps.id) return true;
      if (begun !== undefined) await startOver(signal);
      const peers = initialCluster((await members.list({ signal, settled: true, timeoutMs: listMs })).members, self);
      if (started !== textOf(peers)) await startWith(peers, signal);
      else await failIfBroken(signal);
      return undefined;
    },
    {
      what: "see etcd start on this node",
      deadlineMs: startMs,
      signal: context.signal,
      intervalMs,
      remedy: "See the log of etcd.",
    },
  );
}

function textOf(peers: Peers): string {
  return JSON.stringify(Object.entries(peers).sort(([a], [b]) => (a < b ? -1 : 1)));
}

/** True when etcd has a log. It then ignores `--initial-cluster`. */
export async function hasLog(spec: NodeSpec): Promise<boolean> {
  return (await readMemberId(dataOf(spec))) !== undefined;
}

const dataOf = ({ paths }: NodeSpec): string => join(paths.etcd, "data");
