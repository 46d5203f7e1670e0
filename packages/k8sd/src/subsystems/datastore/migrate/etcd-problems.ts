import { readRevision } from "@k8sd/datastore/client/calls.ts";
import { createEtcdClient } from "@k8sd/datastore/client/client.ts";
import type { Datastore } from "@k8sd/datastore/client/datastore.ts";
import { isCompacted } from "@k8sd/datastore/client/errors.ts";
import { AppError } from "@k8sd/lib/app-error.ts";
import { externalProblems, neededPrefixes } from "../../../core/datastore/external/etcd.ts";
import type { Conflict } from "../../../core/host/host.ts";
import { tlsOf } from "../../../core/node/connections.ts";
import { raiseProblem } from "../copy/revision.ts";
import type { Destination } from "./destination.ts";

const answerMs = 5_000;

/** Finds reasons why an external etcd cannot receive the data of a datastore. */
export async function etcdProblems(
  { servers, access }: NonNullable<Destination["etcd"]>,
  source: Datastore,
  signal: AbortSignal,
): Promise<readonly Conflict[]> {
  const tls = tlsOf(access);
  const [problems, foreign] = await Promise.all([
    externalProblems({ endpoints: servers, tls }, signal),
    foreignKeys(source, signal),
  ]);
  const found = problems.map((problem) => ({ field: "datastore-servers", ...problem }));
  if (found.length > 0) return [...found, ...foreign];
  await using target = createEtcdClient({ endpoints: servers, tls });
  const [compaction, from, to] = await Promise.all([
    compactionProblems(target, signal),
    readRevision(source, signal),
    readRevision(target, signal),
  ]);
  const raise = raiseProblem(from - to, from);
  const low = raise === undefined ? [] : [{ ...raise, message: `the etcd cannot hold this cluster: ${raise.message}` }];
  return [...foreign, ...compaction, ...low];
}

/**
 * Revisions that clients know must count as compacted. Otherwise a client that continues a list would get an empty
 * rest.
 */
async function compactionProblems(target: Datastore, signal: AbortSignal): Promise<readonly Conflict[]> {
  try {
    // Revision 1 is the oldest, so this compacts nothing.
    await target.compact(1, { signal, timeoutMs: answerMs });
    return [];
  } catch (error) {
    if (isCompacted(error)) return [];
    if (!(error instanceof AppError) || error.kind !== "forbidden") throw error;
    return [
      {
        message: "the etcd does not allow k8sd to compact, so clients could confuse its revisions with earlier ones",
        remedy: "Grant the client certificate's user the role root during the migration.",
      },
    ];
  }
}

/** Keys outside of the cluster's prefixes are not copied. */
async function foreignKeys(source: Datastore, signal: AbortSignal): Promise<readonly Conflict[]> {
  const call = { countOnly: true, signal, timeoutMs: answerMs };
  const all = await source.range({ prefix: "" }, call);
  const ours = await Promise.all(
    neededPrefixes.map((prefix) => source.range({ prefix }, { ...call, revision: all.revision })),
  );
  const others = all.count - ours.reduce((sum, { count }) => sum + count, 0);
  if (others === 0) return [];
  return [
    {
      message: `the datastore holds ${others} keys that are not below ${neededPrefixes.join(", ")}`,
      remedy: "Delete them, or copy them yourself. Only the cluster's own keys are copied.",
    },
  ];
}
