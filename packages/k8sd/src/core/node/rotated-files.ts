import { join } from "node:path";
import { readTextIfThere } from "@k8sd/lib/read-file.ts";
import { type FileSpec, writeFileAtomic } from "@k8sd/lib/write-file.ts";
import { pkiFiles, replacementMarks } from "../components/certificates.ts";
import type { Host } from "../host/host.ts";
import { replaceAuthority } from "../kube/kubeconfig.ts";
import { authorityTable } from "../pki/authority-table.ts";
import { certificateTable } from "../pki/certificate-table.ts";
import { pemDecode, pemEncode } from "../pki/pem.ts";
import type { SuppliedPki } from "../pki/supplied.ts";
import { ignoreInvalid, unlessInvalid } from "../pki/unless-invalid.ts";
import { isIssuedBy } from "../pki/verify.ts";
import { withChain } from "../pki/with-chain.ts";
import { readCertificates } from "../pki/x509.ts";
import { certificateFile, type IssuedRow, issuedRows, readPair } from "./own-certificates.ts";
import type { LocalNode } from "./record.ts";
import { findServiceChanges, runningComponents } from "./service-changes.ts";

type Node = Pick<LocalNode, "spec">;

/** Writes keys and CA certificates to the files of the node's programs. @returns true when a file has changed */
export async function writeRotated(node: Node, secrets: SuppliedPki): Promise<boolean> {
  const files = pkiFiles(node.spec.paths);
  const marked = replacementMarks(node.spec.paths);
  const marks = new Map([
    [files.serviceAccountKey, marked.serviceAccountKey],
    [files.ca.crt, marked.ca],
    [files.etcdCa.crt, marked.etcdCa],
    // It is the CA of kube-apiserver's webhooks.
    [node.spec.paths.clusterCert, marked.ca],
  ]);
  let changed = false;
  const authority = secrets["ca-crt"] && sorted(secrets["ca-crt"]);
  await writeSigners(node, secrets);
  for (const file of [...authorityFiles(node, secrets), ...(await kubeconfigsWith(node, authority))]) {
    const mark = marks.get(file.path);
    const isSame = (await readTextIfThere(file.path)) === file.content;
    if (mark !== undefined) await setMark(mark, isSame);
    if (isSame) continue;
    await writeFileAtomic(file);
    if (mark !== undefined) await setMark(mark, true);
    changed = true;
  }
  return changed;
}

/** Writes the certificates with which kube-controller-manager signs. */
export async function writeSigners({ spec }: Node, secrets: SuppliedPki): Promise<void> {
  if (spec.role === "worker") return;
  for (const { name, file, kubernetesSigner } of authorityTable) {
    const certificates = secrets[`${name}-crt`];
    if (!certificates || !kubernetesSigner) continue;
    const path = join(spec.paths.pki, `${file}-signer.crt`);
    const content = readCertificates(certificates, `${name}-crt`)[0].toString();
    if ((await readTextIfThere(path)) !== content) await writeFileAtomic({ path, content, mode: 0o600 });
  }
}

/** A mark without content is from before the file was written, so that a crash in between is noticed. */
async function setMark(path: string, isWritten: boolean): Promise<void> {
  const known = await readTextIfThere(path);
  if (isWritten ? known !== "" : known === "") return;
  await writeFileAtomic({ path, content: isWritten ? "replaced\n" : "", mode: 0o600 });
}

/** Programs trust the certificates in any order, and do not have to restart when another one signs. */
function sorted(certificates: string): string {
  const all = pemDecode("CERTIFICATE", certificates).map((der) => pemEncode("CERTIFICATE", der));
  return all.length === 1 ? certificates : all.sort().join("");
}

function authorityFiles({ spec }: Node, secrets: SuppliedPki): readonly FileSpec[] {
  const { pki } = spec.paths;
  const files: FileSpec[] = [];
  const add = (name: string, content: string | undefined): void => {
    if (content) files.push({ path: join(pki, name), content, mode: 0o600 });
  };
  for (const row of authorityTable) {
    const certificates = secrets[`${row.name}-crt`];
    if (!certificates || !row.roles.includes(spec.role)) continue;
    if (row.managedDatastoreOnly && spec.datastore.engine === "external") continue;
    add(`${row.file}.crt`, sorted(certificates));
    if (!row.kubernetesSigner || spec.role === "worker") continue;
    add(`${row.file}.key`, secrets[`${row.name}-key`]);
  }
  if (spec.role === "control-plane") {
    const keys = [
      [pkiFiles(spec.paths).serviceAccountKey, secrets["service-account-key"]],
      [spec.paths.clusterKey, secrets["cluster-key"]],
      [spec.paths.clusterCert, secrets["cluster-crt"]],
    ] as const;
    for (const [path, content] of keys) if (content) files.push({ path, content, mode: 0o600 });
  }
  return files;
}

async function kubeconfigsWith(node: Node, authority: string | undefined): Promise<readonly FileSpec[]> {
  if (!authority) return [];
  const rows = certificateTable.filter(
    ({ stored, roles }) => stored.in === "kubeconfig" && roles.includes(node.spec.role),
  );
  const files = rows.map(async (row): Promise<readonly FileSpec[]> => {
    const path = certificateFile(node, row, "crt");
    const text = await readTextIfThere(path);
    const content = text && unlessInvalid(() => replaceAuthority(text, authority));
    return content ? [{ path, content, mode: 0o600 }] : [];
  });
  return (await Promise.all(files)).flat();
}

/** The certificates that the present CAs did not sign. */
export async function rowsToReplace(node: Node, secrets: SuppliedPki): Promise<readonly IssuedRow[]> {
  const found = issuedRows(node).map(async (row): Promise<readonly IssuedRow[]> => {
    const authority = secrets[`${row.issuer}-crt`];
    if (!authority) return [];
    const pair = await readPair(node, row).catch(ignoreInvalid);
    if (pair === undefined) return [];
    const [signer] = readCertificates(authority, `${row.issuer}-crt`);
    const isPresent = unlessInvalid(() => {
      const [leaf] = readCertificates(pair.certificate, row.name);
      const wanted = withChain(leaf.toString(), row, secrets);
      return isIssuedBy(leaf, signer) && sameCertificates(pair.certificate, wanted);
    });
    // Also a damaged one.
    return isPresent ? [] : [row];
  });
  return (await Promise.all(found)).flat();
}

function sameCertificates(one: string, other: string): boolean {
  const [ours, theirs] = [one, other].map((pem) =>
    readCertificates(pem, "chain").map(({ fingerprint256 }) => fingerprint256),
  );
  return String(ours) === String(theirs);
}

/** True when all programs of the node run with the present files. */
export async function runsWithFiles(node: LocalNode, { services }: Pick<Host, "services">, signal: AbortSignal) {
  const names = runningComponents(node).map(({ name }) => name);
  if ((await findServiceChanges(node, node, services.files)).length > 0) return false;
  return (await services.statuses(names, signal)).every(({ state }) => state === "running");
}
