import { freemem, totalmem } from "node:os";
import type { Datastore } from "@k8sd/datastore/client/datastore.ts";
import { readDiskSpace } from "@k8sd/lib/disk-space.ts";
import { withDeadline } from "@k8sd/lib/wait.ts";
import type { KubeClient } from "../../core/kube/kube-client.ts";
import { nodes } from "../../core/kube/resources.ts";
import type { Liveness } from "../../core/mesh/member-table.ts";
import type { Controller } from "../../core/operations/controller.ts";
import type { KnownMember } from "../../core/peers/roster.ts";
import type { Samples } from "./samples.ts";

export interface SamplerDeps {
  readonly samples: Pick<Samples, "add">;
  /** Name of this node. */
  readonly name: string;
  /** A directory on the disk to watch. */
  readonly directory: string;
  /** Undefined on a worker. */
  readonly datastore: (() => Promise<Pick<Datastore, "lease" | "range">>) | undefined;
  /** The API server, as the node's kubelet; undefined without Kubernetes. */
  readonly kube: (() => Promise<KubeClient>) | undefined;
  readonly members: () => readonly Pick<KnownMember, "id" | "state">[];
  /** Undefined without a mesh. */
  readonly liveness: () => ReadonlyMap<string, Pick<Liveness, "state">> | undefined;
}

const periodMs = 60_000;
const answerMs = 5_000;
/** The lease expires by itself when this node cannot revoke it. */
const leaseSeconds = 10;

/** Measures the node once a minute, for the question what happened last night. */
export function recordSamples(deps: SamplerDeps): Controller {
  const { samples, directory, datastore, kube, name } = deps;
  return {
    name: "record-samples",
    reconcile: async (signal) => {
      const deadline = withDeadline(signal, answerMs);
      const [commitMs, apiMs, disk] = await Promise.all([
        orUndefined(datastore && (async () => timeToCommit(await datastore(), deadline))),
        orUndefined(kube && (async () => timeToRead(name, await kube(), deadline))),
        orUndefined(async () => (await readDiskSpace(directory)).usedPart),
      ]);
      signal.throwIfAborted();
      const memory = rounded(1 - freemem() / totalmem());
      samples.add({ commitMs, apiMs, memory, disk, unreachable: unreachableOf(deps) });
      return periodMs;
    },
  };
}

async function orUndefined(measure: (() => Promise<number>) | undefined): Promise<number | undefined> {
  return measure?.().then(rounded, () => undefined);
}

const anyKey = "k8sd/cluster";

/** The grant of a lease is committed like any write, and changes no key and no revision. */
async function timeToCommit(datastore: Pick<Datastore, "lease" | "range">, signal: AbortSignal): Promise<number> {
  // Opens the connection, whose time does not count.
  await datastore.range({ key: anyKey }, { signal, countOnly: true });
  const start = performance.now();
  const lease = await datastore.lease(leaseSeconds, signal);
  const elapsed = performance.now() - start;
  try {
    await lease[Symbol.asyncDispose]();
  } catch {
    // It expires.
  }
  return elapsed;
}

async function timeToRead(name: string, kube: KubeClient, signal: AbortSignal): Promise<number> {
  using client = kube;
  // As above.
  await client.get(nodes, { name }, { signal });
  const start = performance.now();
  await client.get(nodes, { name }, { signal });
  return performance.now() - start;
}

function unreachableOf({ liveness, members }: Pick<SamplerDeps, "liveness" | "members">): number | undefined {
  const seen = liveness();
  if (seen === undefined) return undefined;
  const away = members().filter(({ id, state }) => state === "active" && isAway(seen.get(id)?.state));
  return away.length;
}

const isAway = (state: Liveness["state"] | undefined): boolean => state === "dead" || state === "left";

const rounded = (value: number): number => Math.round(value * 1000) / 1000;
