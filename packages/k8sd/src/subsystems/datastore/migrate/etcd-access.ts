import type { EtcdClientOptions } from "@k8sd/datastore/client/channel.ts";
import { removeFile, writeFileAtomic } from "@k8sd/lib/write-file.ts";
import { pkiFiles } from "../../../core/components/certificates.ts";
import type { NodeSpec } from "../../../core/components/component.ts";
import type { Paths } from "../../../core/host/paths.ts";
import { tlsOf } from "../../../core/node/connections.ts";
import type { NodeKey } from "../../../core/node/key.ts";
import { certificateFile } from "../../../core/node/own-certificates.ts";
import { completeNodePki } from "../../../core/node/pki.ts";
import type { LocalNode } from "../../../core/node/record.ts";
import { authorityTable } from "../../../core/pki/authority-table.ts";
import { certificateTable } from "../../../core/pki/certificate-table.ts";
import type { EtcdAccess, SuppliedPki } from "../../../core/pki/supplied.ts";
import { withoutOutdated } from "../../../core/pki/without-outdated.ts";
import { changeClusterSecrets, readClusterSecrets } from "../../../core/secrets/cluster-secrets.ts";
import type { Seal } from "../../../core/secrets/seal.ts";
import type { MigrateSecret } from "./plan.ts";

export interface AccessDeps {
  readonly paths: Paths;
  readonly seal: () => Promise<Seal>;
  readonly nodeKey: Pick<NodeKey, "certificate">;
  readonly now: () => number;
}

/** Connection to an external etcd before its certificates are installed. */
export function etcdOptions({ datastore }: NodeSpec, secret: MigrateSecret | undefined): EtcdClientOptions {
  return { endpoints: datastore.endpoints, tls: tlsOf(accessOf(secret)) };
}

const accessOf = (secret: MigrateSecret | undefined): EtcdAccess => (typeof secret === "object" ? secret : {});

/** The URL of a database. */
export const urlOf = (secret: MigrateSecret | undefined): string | undefined =>
  typeof secret === "string" ? secret : undefined;

/** Stores the access to the external etcd as after a bootstrap with it. */
export async function keepEtcdAccess(secret: MigrateSecret | undefined, { paths, seal }: AccessDeps): Promise<void> {
  const access = accessOf(secret);
  await changeClusterSecrets(paths, await seal(), (known) => ({ ...withoutEtcd(known), ...access }));
  const files = pkiFiles(paths);
  const wanted = [
    [files.etcdCa.crt, access["datastore-ca-crt"]],
    [files.etcdClient.crt, access["datastore-client-crt"]],
    [files.etcdClient.key, access["datastore-client-key"]],
  ] as const;
  for (const [path, content] of wanted) if (content) await writeFileAtomic({ path, content, mode: 0o600 });
}

/** Trusts only the cluster's own CA again, and deletes the access to the external etcd. */
export async function dropEtcdAccess({ paths, seal }: AccessDeps): Promise<void> {
  const sealed = await seal();
  await changeClusterSecrets(paths, sealed, withoutEtcd);
  const { "etcd-ca-crt": authority = "" } = await readClusterSecrets(paths, sealed);
  const files = pkiFiles(paths);
  await writeFileAtomic({ path: files.etcdCa.crt, content: authority, mode: 0o600 });
  for (const path of [files.etcdClient.crt, files.etcdClient.key]) await removeFile(path);
}

/**
 * Creates the certificates for a managed datastore, with the cluster's CA or a new one. The CA file also contains the
 * external etcd's CA until the migration is complete.
 */
export async function makeEngineCertificates(input: LocalNode, deps: AccessDeps): Promise<void> {
  const { paths, now } = deps;
  const seal = await deps.seal();
  const at = new Date(now());
  const known = withoutOutdated(await readClusterSecrets(paths, seal), at);
  const own = deps.nodeKey.certificate(input.spec.name);
  // Also on a joined node, because the cluster has no CA for managed datastores yet.
  const { via: _via, ...founder } = input;
  const made = completeNodePki(founder, { ...known, "server-crt": own.certificate, "server-key": own.key }, at);
  const shared = Object.fromEntries(Object.entries(made.cluster).filter(([key]) => engineKeys.has(key)));
  await changeClusterSecrets(paths, seal, (secrets) => ({ ...secrets, ...shared }));
  const places = new Set(
    engineRows.flatMap((row) => [certificateFile(input, row, "crt"), certificateFile(input, row, "key")]),
  );
  for (const file of made.files) if (places.has(file.path)) await writeFileAtomic(file);
  const ours = made.cluster["etcd-ca-crt"] ?? "";
  const theirs = known["datastore-ca-crt"] ?? "";
  await writeFileAtomic({ path: pkiFiles(paths).etcdCa.crt, content: lines(theirs) + ours, mode: 0o600 });
}

/** Trusts only the external etcd's CA again. */
export async function restoreExternalCa({ paths, seal }: AccessDeps): Promise<void> {
  const { "datastore-ca-crt": theirs = "" } = await readClusterSecrets(paths, await seal());
  if (theirs === "") return;
  await writeFileAtomic({ path: pkiFiles(paths).etcdCa.crt, content: theirs, mode: 0o600 });
}

const engineRows = certificateTable.filter(({ managedDatastoreOnly }) => managedDatastoreOnly);
const engineKeys: ReadonlySet<string> = new Set(
  [...engineRows, ...authorityTable.filter(({ managedDatastoreOnly }) => managedDatastoreOnly)].flatMap(({ name }) => [
    `${name}-crt`,
    `${name}-key`,
  ]),
);

const lines = (pem: string): string => (pem === "" || pem.endsWith("\n") ? pem : `${pem}\n`);

function withoutEtcd({
  "datastore-ca-crt": _ca,
  "datastore-client-crt": _crt,
  "datastore-client-key": _key,
  "datastore-url": _url,
  ...others
}: SuppliedPki): SuppliedPki {
  return others;
}
