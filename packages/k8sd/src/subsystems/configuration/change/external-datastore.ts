import { isDeepStrictEqual } from "node:util";
import { AppError, errorText } from "@k8sd/lib/app-error.ts";
import type { ClusterConfig } from "../../../core/config/types.ts";
import { isPostgresUrl } from "../../../core/datastore/external/postgres-url.ts";
import { createLedger } from "../../../core/ledger/ledger.ts";
import { connectExternal } from "../../../core/node/datastore-access.ts";
import type { LocalNode } from "../../../core/node/record.ts";
import { checkExternalDatastore, type EtcdAccess } from "../../../core/pki/supplied.ts";
import { readClusterSecrets } from "../../../core/secrets/cluster-secrets.ts";
import { openAccess } from "../../../core/secrets/datastore-access.ts";
import type { Seal } from "../../../core/secrets/seal.ts";

type DatastoreConfig = ClusterConfig["datastore"];
type Self = Pick<LocalNode, "clusterId" | "spec">;

/** Names in the stored configuration and among secrets. */
const accessKeys = [
  ["external-ca-crt", "datastore-ca-crt"],
  ["external-client-crt", "datastore-client-crt"],
  ["external-client-key", "datastore-client-key"],
] as const;
const answerMs = 5_000;
const acceptedAlready = "Give certificates that the servers of the datastore accept already.";

/** The credentials for an external etcd that all control planes share; empty for another datastore. */
export async function readExternalAccess(
  config: ClusterConfig,
  { spec }: Pick<LocalNode, "spec">,
  seal: Seal,
): Promise<EtcdAccess> {
  if (spec.datastore.engine !== "external") return {};
  // The files may have been replaced by hand, on this node alone.
  const known = openAccess(config, seal) ?? (await readClusterSecrets(spec.paths, seal));
  return Object.fromEntries(accessKeys.flatMap(([, name]) => (known[name] ? [[name, known[name]]] : [])));
}

/** The configuration with the credentials as users see them. */
export function withAccess(config: ClusterConfig, access: EtcdAccess): ClusterConfig {
  const given = accessKeys.flatMap(([key, name]) => (access[name] ? [[key, access[name]]] : []));
  return { ...config, datastore: { ...config.datastore, ...Object.fromEntries(given) } };
}

/** Splits a change into the credentials that differ from the known ones, and the rest. Clients send them with every change. */
export function splitAccess(
  change: ClusterConfig,
  known: EtcdAccess,
): { readonly rest: ClusterConfig; readonly given: EtcdAccess } {
  const datastore: DatastoreConfig = { ...change.datastore };
  const given = accessKeys.flatMap(([key, name]) => {
    const value = datastore[key];
    delete datastore[key];
    return value === undefined || value.trim() === (known[name] ?? "").trim() ? [] : [[name, value]];
  });
  return { rest: { ...change, datastore }, given: Object.fromEntries(given) };
}

/** @param first of the new credentials */
export function checkGiven(first: string, access: EtcdAccess, { spec }: Pick<LocalNode, "spec">, now: Date): void {
  if (spec.datastore.engine !== "external")
    throw refused(first.replace("datastore-", ""), "value cannot change", "Leave it out: it is for an external etcd.");
  checkExternalDatastore(access, now);
}

/** Every new server has to hold the data of this cluster, or all control planes would lose it. */
export async function checkServers(
  { before, after }: { readonly before: ClusterConfig; readonly after: ClusterConfig },
  access: EtcdAccess,
  { spec, clusterId }: Self,
  signal: AbortSignal,
): Promise<void> {
  const known = before.datastore["external-servers"] ?? [];
  const servers = after.datastore["external-servers"] ?? [];
  if (isDeepStrictEqual(known, servers)) return;
  if (spec.datastore.engine !== "external" || servers.length === 0 || servers.some(isPostgresUrl)) {
    throw refused("servers", "value has changed", "Move the data with 'k8s datastore migrate'.");
  }
  for (const server of servers.filter((url) => !known.includes(url))) {
    const found = await clusterAt([server], access, signal).catch((error: unknown) => {
      throw refused("servers", `${server} does not answer: ${errorText(error)}`, "Give only servers that run.");
    });
    if (found !== clusterId) {
      const remedy = "Give members of the same etcd cluster.";
      throw refused("servers", `${server} does not hold the data of this cluster`, remedy);
    }
  }
}

/** Certificates that the datastore does not accept would end the cluster's API. */
export async function checkAccess(
  servers: readonly string[],
  access: EtcdAccess,
  clusterId: string,
  signal: AbortSignal,
): Promise<void> {
  const found = await clusterAt(servers, access, signal).catch((error: unknown) => {
    throw refused("certificates", `the datastore does not answer with the new ones: ${errorText(error)}`);
  });
  if (found !== clusterId) throw refused("certificates", "they open another datastore");
}

async function clusterAt(
  servers: readonly string[],
  access: EtcdAccess,
  signal: AbortSignal,
): Promise<string | undefined> {
  await using datastore = connectExternal(servers, access);
  return (await createLedger(datastore).cluster(AbortSignal.any([signal, AbortSignal.timeout(answerMs)])))?.id;
}

export function refused(what: string, reason: string, remedy = acceptedAlready): AppError {
  return new AppError("invalid", `prevented update of datastore ${what}: ${reason}`, {
    field: `datastore.${what}`,
    remedy,
  });
}
