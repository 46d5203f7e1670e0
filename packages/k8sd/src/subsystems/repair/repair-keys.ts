import { basename, join } from "node:path";
import { namesIn } from "@k8sd/lib/read-file.ts";
import { removeFile, writeFileAtomic } from "@k8sd/lib/write-file.ts";
import { pkiFiles } from "../../core/components/certificates.ts";
import type { Paths } from "../../core/host/paths.ts";
import type { NodeContext } from "../../core/node/context.ts";
import type { Notice } from "../../core/node/notices.ts";
import type { LocalNode } from "../../core/node/record.ts";
import { writeSigners } from "../../core/node/rotated-files.ts";
import { spareRecordPath } from "../../core/node-db/spare-record.ts";
import type { Controller } from "../../core/operations/controller.ts";
import type { SuppliedPki } from "../../core/pki/supplied.ts";
import { readClusterSecrets } from "../../core/secrets/cluster-secrets.ts";
import { sealKeyBytes } from "../../core/secrets/seal.ts";
import { isBlank, isCutOffPem, readRaw } from "./cut-off-files.ts";

export type KeysDeps = Pick<NodeContext, "identity" | "journal" | "log" | "notices" | "seal">;

const lookMs = 15_000;

/**
 * Puts back the keys and CA certificates that k8sd cannot issue again: the node's own from their second copies, and the cluster's
 * from its sealed secrets. A file with other content is the administrator's, and stays.
 */
export function repairKeys({ identity, journal, log, notices, seal }: KeysDeps): Controller {
  async function restore(path: string, content: string | Buffer): Promise<void> {
    log.warn({ path }, "Restoring a lost file");
    await writeFileAtomic({ path, content, mode: 0o600 });
  }

  /** @returns false when both the file and its copy are lost */
  async function syncWithSpare(path: string, paths: Paths): Promise<boolean> {
    const sparePath = join(paths.spare, basename(path));
    const [own, spare] = await Promise.all([readRaw(path), readRaw(sparePath)]);
    if (isWhole(path, own, spare)) {
      if (own !== spare) await writeFileAtomic({ path: sparePath, content: Buffer.from(own, "latin1"), mode: 0o600 });
      return true;
    }
    if (!isWhole(path, spare)) return false;
    await restore(path, Buffer.from(spare, "latin1"));
    return true;
  }

  async function restoreFromSecrets(node: LocalNode): Promise<void> {
    const { paths } = node.spec;
    const secrets = async (): Promise<SuppliedPki> => readClusterSecrets(paths, await seal());
    for (const [name, path] of filesInSecrets(node)) {
      const content = isWhole(path, await readRaw(path)) ? undefined : (await secrets())[name];
      if (content) await restore(path, content);
    }
    const { caSigner, clientCaSigner } = pkiFiles(paths);
    const signers = node.signing.separate ? await Promise.all([caSigner, clientCaSigner].map(readRaw)) : [];
    if (signers.some(isCutOffPem)) await writeSigners(node, await secrets());
  }

  return {
    name: "repair-keys",
    reconcile: async () => {
      const node = identity.read()?.node;
      // A leave deletes these files.
      if (node === undefined || journal.unfinished().some(({ kind }) => kind === "leave")) return lookMs;
      const { paths } = node.spec;
      const lost: string[] = [];
      for (const path of filesWithSpare(node)) if (!(await syncWithSpare(path, paths))) lost.push(path);
      notices.set("KeysIntact", lost.length === 0 ? undefined : lostNotice(lost, paths));
      const hasSecrets = !lost.includes(paths.sealKey) && !lost.includes(paths.clusterSecrets);
      if (node.role === "control-plane" && hasSecrets) await restoreFromSecrets(node);
      return lookMs;
    },
  };
}

/** The keys of one membership must not return in the next. */
export async function forgetSpareKeys(paths: Pick<Paths, "spare">): Promise<void> {
  const files = (await namesIn(paths.spare)).map((name) => join(paths.spare, name));
  const record = basename(spareRecordPath(paths));
  for (const path of files) if (!basename(path).includes(record)) await removeFile(path);
}

function filesWithSpare({ role, spec: { paths } }: LocalNode): readonly string[] {
  const { ca, clientCa } = pkiFiles(paths);
  const ofRole = role === "worker" ? [ca.crt, clientCa.crt] : [paths.sealKey, paths.clusterSecrets];
  return [paths.nodeKey, paths.serverCert, paths.serverKey, ...ofRole];
}

type SecretFile = readonly [name: keyof SuppliedPki, path: string];

function filesInSecrets({ signing, spec: { paths, datastore } }: LocalNode): readonly SecretFile[] {
  const pki = pkiFiles(paths);
  const external = datastore.engine === "external" ? datastore : undefined;
  const files: readonly (SecretFile | false | undefined)[] = [
    ["cluster-crt", paths.clusterCert],
    ["cluster-key", paths.clusterKey],
    ["ca-crt", pki.ca.crt],
    ["client-ca-crt", pki.clientCa.crt],
    ["front-proxy-ca-crt", pki.frontProxyCa.crt],
    ["service-account-key", pki.serviceAccountKey],
    signing.ca && ["ca-key", pki.ca.key],
    signing.clientCa && ["client-ca-key", pki.clientCa.key],
    external === undefined && ["etcd-ca-crt", pki.etcdCa.crt],
    external?.ca && ["datastore-ca-crt", pki.etcdCa.crt],
    external?.clientCertificate && ["datastore-client-crt", pki.etcdClient.crt],
    external?.clientCertificate && ["datastore-client-key", pki.etcdClient.key],
    datastore.engine === "postgres" && ["datastore-url", paths.datastoreUrl],
  ];
  return files.filter((file) => typeof file === "object");
}

/** @param spare shows that a file without a structure is cut off */
function isWhole(path: string, content: string, spare = ""): boolean {
  if (isBlank(content)) return false;
  if (basename(path) === "seal.key") return content.length % sealKeyBytes === 0;
  if (/\.(crt|key)$/.test(path)) return !isCutOffPem(content);
  return content === spare || !spare.startsWith(content.replace(/\0+$/, ""));
}

function lostNotice(lost: readonly string[], { nodeKey, spare }: Paths): Notice {
  const message = `these files are missing or damaged, and so are their copies in ${spare}: ${lost.join(", ")}. Put them back from a backup of this machine, and restart k8sd. Without one, replace the node: join another machine, or restore a snapshot on it`;
  // Without the others, the node works until its certificates expire.
  return { reason: "KeysLost", message, ...(lost.includes(nodeKey) ? { rootCause: true } : { harmless: true }) };
}
