import type { Datastore } from "@k8sd/datastore/client/datastore.ts";
import type { NodeSpec } from "../../../core/components/component.ts";
import { externalProblems, neededPrefixes } from "../../../core/datastore/external/etcd.ts";
import { databaseProblems } from "../../../core/datastore/external/postgres.ts";
import type { Conflict } from "../../../core/host/host.ts";
import { createLedger } from "../../../core/ledger/ledger.ts";
import { tlsOf } from "../../../core/node/connections.ts";
import type { LocalNode } from "../../../core/node/record.ts";
import type { SuppliedPki } from "../../../core/pki/supplied.ts";

/** A new cluster has some thousand keys. */
const forgetMs = 30_000;

/** Finds reasons why a new cluster cannot use the user's datastore. */
export async function externalConflicts(
  { datastore }: NodeSpec,
  supplied: SuppliedPki,
  signal: AbortSignal,
): Promise<readonly Conflict[]> {
  if (datastore.engine === "postgres") {
    const problems = await databaseProblems(supplied["datastore-url"] ?? "", signal);
    return problems.map((problem) => ({ field: "datastore-servers", ...problem }));
  }
  if (datastore.engine !== "external") return [];
  const problems = await externalProblems({ endpoints: datastore.endpoints, tls: tlsOf(supplied) }, signal);
  return problems.map((problem) => ({ field: "datastore-servers", ...problem }));
}

/**
 * Deletes a new cluster from the user's datastore, which had no keys of this kind before. Does nothing for another
 * cluster, or for one that has or had other members, which this node only leaves.
 */
export async function forgetCluster(
  datastore: Datastore,
  { clusterId, nodeId }: Pick<LocalNode, "clusterId" | "nodeId">,
  signal: AbortSignal,
): Promise<void> {
  const ledger = createLedger(datastore);
  const [cluster, members] = await Promise.all([ledger.cluster(signal), ledger.members(signal)]);
  const alone = members.every(({ id, state }) => id === nodeId && state === "active");
  if (cluster?.id !== clusterId || !alone) return;
  await datastore.txn(
    { success: neededPrefixes.map((prefix) => ({ op: "delete", range: { prefix } })) },
    { signal, timeoutMs: forgetMs },
  );
}
