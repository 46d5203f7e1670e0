import { readFile } from "node:fs/promises";
import { join, resolve } from "node:path";
import { AppError } from "@k8sd/lib/app-error.ts";
import { readTextIfThere } from "@k8sd/lib/read-file.ts";
import type { FileSpec } from "@k8sd/lib/write-file.ts";
import {
  readKubeconfig,
  referTo,
  renderCredentials,
  renderKubeconfig,
  replaceCertificates,
} from "../kube/kubeconfig.ts";
import { type AuthorityName, authorityTable } from "../pki/authority-table.ts";
import { type Authority, issueCertificate } from "../pki/certificate.ts";
import { readFacts } from "../pki/certificate-facts.ts";
import { type CertificateRow, certificateTable } from "../pki/certificate-table.ts";
import { createCsr } from "../pki/csr.ts";
import { generateKey, privateKeyPem, publicKeyOf, readPrivateKey } from "../pki/keys.ts";
import { lifetimes } from "../pki/lifetimes.ts";
import { altNames, noNames, readSans, type SubjectAltNames } from "../pki/name-encoding.ts";
import type { PemPair, SuppliedPki } from "../pki/supplied.ts";
import { unlessInvalid } from "../pki/unless-invalid.ts";
import { withChain } from "../pki/with-chain.ts";
import { readCertificates } from "../pki/x509.ts";
import { apiServerOf, nodeIdentityOf } from "./pki.ts";
import type { LocalNode } from "./record.ts";

/** A certificate that an authority of the cluster signs. */
export type IssuedRow = CertificateRow & { readonly issuer: AuthorityName };

/** Names the work that must not run concurrently (`Exclusive`). */
export const writingCertificates = "certificates";

/** Certificates that contain the node's addresses. */
const withAddresses: readonly string[] = ["apiserver", "kubelet", "etcd-server", "etcd-peer"];

/** The certificates of a node that an authority signs, so that they expire within months. */
export function issuedRows({ spec }: Pick<LocalNode, "spec">): readonly IssuedRow[] {
  return certificateTable.filter(
    (row): row is IssuedRow =>
      row.issuer !== "self" &&
      row.roles.includes(spec.role) &&
      !(row.managedDatastoreOnly && spec.datastore.engine === "external"),
  );
}

export function addressRows(node: LocalNode): readonly IssuedRow[] {
  return issuedRows(node).filter(({ name }) => withAddresses.includes(name));
}

export function certificateFile({ spec }: Pick<LocalNode, "spec">, row: CertificateRow, kind: "crt" | "key"): string {
  if (row.stored.in === "kubeconfig") return join(spec.paths.kubernetes, row.stored.file);
  return join(row.stored.in === "state" ? spec.paths.state : spec.paths.pki, `${row.stored.file}.${kind}`);
}

/** The certificate of an authority, which every node that uses it has. */
export function authorityFile({ spec }: Pick<LocalNode, "spec">, name: AuthorityName): string {
  const file = authorityTable.find((row) => row.name === name)?.file ?? name;
  return join(spec.paths.pki, `${file}.crt`);
}

/** A certificate with its key. `elsewhere` is the file that somebody has put into a kubeconfig in place of k8sd's. */
type UsedPair = PemPair & { readonly elsewhere?: string };

/** Returns undefined when a file of the certificate is missing, or empty as after a full disk. */
export async function readUsedPair(node: Pick<LocalNode, "spec">, row: CertificateRow): Promise<UsedPair | undefined> {
  const path = certificateFile(node, row, "crt");
  if (row.stored.in === "kubeconfig") {
    const known = await readKubeconfig(path);
    const at = (file = "") => resolve(node.spec.paths.kubernetes, file);
    if (known?.credentials === undefined || at(known.credentials) === at(row.stored.credentials)) return known;
    return { ...known, elsewhere: known.credentials };
  }
  const certificate = await readTextIfThere(path);
  const key = await readTextIfThere(certificateFile(node, row, "key"));
  return certificate && key ? { certificate, key } : undefined;
}

/** As `readUsedPair`, for those that k8sd may replace. */
export async function readPair(node: Pick<LocalNode, "spec">, row: CertificateRow): Promise<PemPair | undefined> {
  const pair = await readUsedPair(node, row);
  if (pair?.elsewhere === undefined) return pair;
  throw new AppError("invalid", `somebody put the credentials into ${pair.elsewhere}, which k8sd does not renew`);
}

/** The names that a certificate keeps when it is replaced, also those that only a supplied one has. */
export async function keptNames(node: LocalNode, row: CertificateRow): Promise<SubjectAltNames> {
  const text = row.stored.in === "kubeconfig" ? "" : await readTextIfThere(certificateFile(node, row, "crt"));
  const facts = text ? unlessInvalid(() => readFacts(text, row.name)) : undefined;
  return withoutRemoved(node, facts ?? noNames);
}

export function withoutRemoved({ config }: LocalNode, names: SubjectAltNames): SubjectAltNames {
  return without(names, readSans(config.apiserver["removed-sans"] ?? [], "removed-sans"));
}

function without(names: SubjectAltNames, removed: SubjectAltNames): SubjectAltNames {
  return {
    dns: names.dns.filter((name) => !removed.dns.includes(name)),
    ip: names.ip.filter((ip) => !removed.ip.includes(ip)),
  };
}

async function newKubeconfig(node: Pick<LocalNode, "spec">, pair: PemPair): Promise<string> {
  const certificateAuthority = await readFile(authorityFile(node, "ca"), "utf8");
  return renderKubeconfig({
    ...apiServerOf(node.spec),
    certificateAuthority,
    ...pair,
  });
}

/** Programs of Kubernetes look for another client certificate every five minutes. */
const reloadMs = 330_000;

export interface PairOptions {
  readonly now: Date;
  /** Restarts programs that would go on with their present client certificate for some minutes. */
  readonly restart?: boolean;
}

/**
 * The files with another certificate. Without a new key only one file changes, so programs never read a certificate and a key that
 * do not match.
 */
export async function filesOfPair(
  node: Pick<LocalNode, "spec">,
  row: CertificateRow,
  { certificate, key }: Pick<PemPair, "certificate"> & Partial<PemPair>,
  { now, restart = false }: PairOptions,
): Promise<readonly FileSpec[]> {
  const path = certificateFile(node, row, "crt");
  if (row.stored.in === "kubeconfig") {
    const { credentials } = row.stored;
    const before = await readTextIfThere(path);
    const text = before || (await newKubeconfig(node, { certificate, key: key ?? "" }));
    if (credentials === undefined) {
      const content = replaceCertificates(text, { certificate, ...(key === undefined ? {} : { key }) });
      return [{ path, content, mode: 0o600 }];
    }
    const present = await readPair(node, row);
    const pem = renderCredentials({ certificate, key: key ?? present?.key ?? "" });
    const file = { path: join(node.spec.paths.kubernetes, credentials), content: pem, mode: 0o600 };
    const content = referTo(credentials, text);
    const endsSoon =
      present !== undefined && readFacts(present.certificate, row.name).notAfter.getTime() - now.getTime() < reloadMs;
    // A program restarts when its kubeconfig is written (`credentials` of its service).
    return content === before && present !== undefined && !restart && !endsSoon
      ? [file]
      : [file, { path, content, mode: 0o600 }];
  }
  const file = { path, content: certificate, mode: 0o600 };
  return key === undefined ? [file] : [{ path: certificateFile(node, row, "key"), content: key, mode: 0o600 }, file];
}

export interface Renewed {
  readonly files: readonly FileSpec[];
  /** The new certificates and keys by their configuration key. */
  readonly pki: SuppliedPki;
  /** Certificates whose CA key is not on this node, so that the administrator has to renew them. */
  readonly foreign: readonly IssuedRow[];
}

export interface RenewOptions {
  /** Default: the certificates with the node's addresses. */
  readonly rows?: readonly IssuedRow[];
  /** Default: one year. */
  readonly lifetimeMs?: number | undefined;
  /** Also the `keptNames`, in addition to those of the node. */
  readonly keepsNames?: boolean;
  /** The node before a change of its addresses. Its own names are not kept. */
  readonly former?: LocalNode;
  /** Default: the keys stay. */
  readonly newKeys?: boolean;
  readonly restart?: boolean;
}

/** Creates certificates for the names and addresses of `node`, on a control plane that has the CA keys. */
export async function renewOwn(
  node: LocalNode,
  secrets: SuppliedPki,
  now: Date,
  {
    rows = addressRows(node),
    lifetimeMs = lifetimes.leaf,
    keepsNames = false,
    former,
    newKeys = false,
    restart = false,
  }: RenewOptions = {},
): Promise<Renewed> {
  const identity = nodeIdentityOf(node);
  const files: FileSpec[] = [];
  const pki: Record<string, string> = {};
  const foreign: IssuedRow[] = [];
  for (const row of rows) {
    const authority = authorityOf(secrets, row.issuer);
    if (authority === undefined) {
      foreign.push(row);
      continue;
    }
    const pair = await readPair(node, row);
    // A deleted certificate comes back with a new key.
    if (pair === undefined && !newKeys) continue;
    const own = row.names(identity, node.spec.role);
    const outdated = former === undefined ? noNames : row.names(nodeIdentityOf(former), former.spec.role);
    const further = keepsNames ? without(await keptNames(node, row), outdated) : noNames;
    const key =
      newKeys || pair === undefined ? generateKey() : readPrivateKey(pair.key, certificateFile(node, row, "key"));
    const leaf = issueCertificate(
      {
        subject: row.subject(identity),
        names: altNames([...own.dns, ...further.dns], [...own.ip, ...further.ip]),
        publicKey: publicKeyOf(key),
        usages: row.usages,
        lifetimeMs,
        now,
      },
      authority,
    );
    const certificate = withChain(leaf, row, secrets);
    const pem = privateKeyPem(key);
    pki[`${row.name}-crt`] = certificate;
    // Also a key that stays: the cluster may have another one since an interrupted refresh.
    pki[`${row.name}-key`] = pem;
    files.push(...(await filesOfPair(node, row, { certificate, ...(newKeys ? { key: pem } : {}) }, { now, restart })));
  }
  return { files, pki, foreign };
}

/** Returns undefined for an authority whose key the cluster does not have. */
export function authorityOf(secrets: SuppliedPki, name: AuthorityName): Authority | undefined {
  const { [`${name}-crt` as const]: certificate, [`${name}-key` as const]: key } = secrets;
  if (!certificate || !key) return undefined;
  return {
    certificate: readCertificates(certificate, `${name}-crt`)[0],
    privateKey: readPrivateKey(key, `${name}-key`),
  };
}

/**
 * Gets certificates for new keys on a worker.
 * @param sign asks a control plane
 * @returns the files to write, and the certificates whose CA key the cluster does not have
 */
export async function requestWithNewKeys(
  node: LocalNode,
  rows: readonly IssuedRow[],
  sign: (requests: Record<string, string>) => Promise<SuppliedPki>,
  now: Date,
): Promise<{ readonly files: readonly FileSpec[]; readonly pki: SuppliedPki; readonly foreign: readonly IssuedRow[] }> {
  const identity = nodeIdentityOf(node);
  const keys = rows.map((row) => [row, generateKey()] as const);
  const pki = await sign(
    Object.fromEntries(keys.map(([row, key]) => [row.name, createCsr(row.subject(identity), noNames, key)])),
  );
  const files: FileSpec[] = [];
  const foreign: IssuedRow[] = [];
  for (const [row, key] of keys) {
    const certificate = pki[`${row.name}-crt`];
    if (certificate === undefined) foreign.push(row);
    else files.push(...(await filesOfPair(node, row, { certificate, key: privateKeyPem(key) }, { now })));
  }
  return { files, pki, foreign };
}

/** Creates certificate signing requests on a worker, which has no CA keys. */
export async function requestsOf(
  node: LocalNode,
  rows: readonly IssuedRow[] = addressRows(node),
): Promise<Record<string, string>> {
  const identity = nodeIdentityOf(node);
  const requests: Record<string, string> = {};
  for (const row of rows) {
    const pair = await readPair(node, row);
    if (pair === undefined) continue;
    const key = readPrivateKey(pair.key, certificateFile(node, row, "key"));
    requests[row.name] = createCsr(row.subject(identity), noNames, key);
  }
  return requests;
}
