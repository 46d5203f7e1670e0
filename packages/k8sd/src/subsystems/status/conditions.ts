import { readRevision, undefinedIfForbidden } from "@k8sd/datastore/client/calls.ts";
import type { Datastore } from "@k8sd/datastore/client/datastore.ts";
import { errorReport, errorText, isKind } from "@k8sd/lib/app-error.ts";
import { isTimeout, withDeadline } from "@k8sd/lib/wait.ts";
import type { KubeClient } from "../../core/kube/kube-client.ts";
import { ownReadiness } from "../../core/kube/node-readiness.ts";
import { nodes } from "../../core/kube/resources.ts";
import type { Notice } from "../../core/node/notices.ts";
import type { LocalNode } from "../../core/node/record.ts";
import type { ObserveServices } from "./observe-services.ts";
import type { Finding } from "./root-causes.ts";

export interface ConditionDeps {
  readonly services: ObserveServices;
  /** undefined on a worker. */
  readonly datastore: (() => Promise<Pick<Datastore, "status" | "range">>) | undefined;
  /** Rejects when the datastore does not accept a write. */
  readonly write: (signal: AbortSignal) => Promise<void>;
  /** What to do when the datastore has no leader. */
  readonly quorumRemedy: () => string;
  /** When a control plane last sent the members; only used on a worker. */
  readonly heardAt: () => number | undefined;
  readonly kube: (() => Promise<KubeClient>) | undefined;
  /** undefined without Kubernetes. */
  readonly leases: ((signal: AbortSignal) => Promise<Observation>) | undefined;
  /** Set while the cluster's data is being migrated. */
  readonly moving: () => Notice | undefined;
  readonly bootId: () => Promise<string>;
  readonly now: () => number;
}

/** Short, because the status must also be available while components hang. */
export const observeMs = 1_500;
/** A lease that looks old is watched for a renewal first. Each read of it has the usual deadline. */
const leasesMs = 5_000;

export type Observation = Omit<Finding, "name" | "observed-at">;

/** Observes all conditions of the node in parallel. The node is ready when all of them are met, except notes. */
export async function observeConditions(
  input: LocalNode,
  deps: ConditionDeps,
  signal: AbortSignal,
): Promise<readonly Finding[]> {
  const { kube, datastore, leases } = deps;
  // Ends the observers that depend on the datastore as soon as it has no quorum.
  const noQuorum = new AbortController();
  const withQuorum = (abort: AbortSignal): AbortSignal => AbortSignal.any([abort, noQuorum.signal]);
  const unlessMoving = (error: unknown): Observation => {
    const notice = deps.moving();
    if (notice !== undefined) return { ok: false, ...notice, rootCause: true };
    throw error;
  };
  const services = deps.services(input, withDeadline(signal, observeMs));
  const observers: Record<string, (signal: AbortSignal) => Promise<Observation | undefined>> = {
    ServicesRunning: async () => (await services).running,
    ServicesStable: async () => (await services.catch(() => undefined))?.stable,
    ...(datastore === undefined
      ? { ControlPlaneAnswers: async () => observeControlPlane(deps) }
      : {
          DatastoreAnswers: async (abort: AbortSignal) => {
            const seen = await observeDatastore(datastore, deps.quorumRemedy, abort).catch(unlessMoving);
            if (seen.reason === "NoQuorum") noQuorum.abort(new Error("the datastore has no quorum"));
            return seen;
          },
          DatastoreWritable: (abort: AbortSignal) => observeWrite(deps, withQuorum(abort)),
        }),
    ...(kube === undefined
      ? {}
      : {
          APIServerReady: async (abort: AbortSignal) => observeApiServer(await kube(), withQuorum(abort)),
          NodeReady: async (abort: AbortSignal) => observeNode(input.spec.name, await kube(), deps, withQuorum(abort)),
        }),
    ...(leases === undefined ? {} : { LeasesRenewed: () => leases(withQuorum(withDeadline(signal, leasesMs))) }),
  };
  const found = await Promise.all(
    Object.entries(observers).map(async ([name, observe]) => {
      const seen = await observe(withDeadline(signal, observeMs)).catch(
        (error: unknown): Observation => ({ ok: false, reason: "NoAnswer", message: errorText(error) }),
      );
      return seen === undefined ? [] : [{ name, ...seen, "observed-at": new Date(deps.now()).toISOString() }];
    }),
  );
  return found.flat();
}

async function observeWrite({ write, moving }: ConditionDeps, signal: AbortSignal): Promise<Observation> {
  try {
    await write(signal);
    return { ok: true, reason: "Accepted", message: "it accepts writes" };
  } catch (error) {
    const notice = moving();
    if (notice !== undefined) return { ok: false, ...notice };
    if (!isTimeout(signal)) return { ok: false, reason: "WriteFailed", message: errorReport(error) };
    const message = `it did not commit a write within ${observeMs / 1000} s. If this lasts, check the load on its disk and machine`;
    return { ok: false, reason: "NoAnswer", message };
  }
}

async function observeDatastore(
  datastore: () => Promise<Pick<Datastore, "status" | "range">>,
  quorumRemedy: () => string,
  signal: AbortSignal,
): Promise<Observation> {
  const store = await datastore();
  const told = await undefinedIfForbidden(store.status({ signal }));
  if (told === undefined) {
    const revision = await readRevision(store, signal);
    return { ok: true, reason: "Answered", message: `it answers (revision ${revision})` };
  }
  const { version, leader } = told;
  // etcd also answers this call without a leader, but then neither reads nor writes.
  if (leader === 0n) {
    return { ok: false, reason: "NoQuorum", message: `it has no leader. ${quorumRemedy()}` };
  }
  return { ok: true, reason: "Answered", message: `it answers (etcd API ${version})` };
}

/** Workers ask every few seconds. */
const silentMs = 30_000;

function observeControlPlane({ heardAt, now }: Pick<ConditionDeps, "heardAt" | "now">): Observation {
  const at = heardAt();
  const advice = "If the control planes have new addresses, run 'k8s set-address --peer NAME=ADDRESS' for one of them";
  if (at === undefined)
    return { ok: false, reason: "NotHeardYet", message: `none has answered since the start. ${advice}` };
  const seconds = Math.round((now() - at) / 1000);
  if (now() - at <= silentMs) return { ok: true, reason: "Answered", message: `one answered ${seconds} s ago` };
  return { ok: false, reason: "NoAnswer", message: `none has answered for ${seconds} s. ${advice}` };
}

async function observeApiServer(kube: KubeClient, signal: AbortSignal): Promise<Observation> {
  await kube.raw("/readyz", { signal });
  try {
    await kube.raw("/api/v1/namespaces/default/serviceaccounts/default", { signal });
  } catch (error) {
    // kube-controller-manager creates it after the first start, and a Pod needs it.
    if (isKind(error, "not-found")) {
      const message = "Pods cannot be created before their service account";
      return { ok: false, reason: "NoServiceAccount", message, parts: ["default-service-account"] };
    }
    // A worker may not read it.
    if (!isKind(error, "forbidden")) throw error;
  }
  return { ok: true, reason: "Answered", message: "/readyz is ok" };
}

async function observeNode(
  name: string,
  kube: KubeClient,
  { bootId }: Pick<ConditionDeps, "bootId">,
  signal: AbortSignal,
): Promise<Observation> {
  return ownReadiness(name, await kube.get(nodes, { name }, { signal }), await bootId());
}
