import { AppError } from "@k8sd/lib/app-error.ts";
import { type AuthorityName, type AuthorityRow, authorityTable } from "./authority-table.ts";
import { type CertificateRow, certificateTable, type PairName } from "./certificate-table.ts";
import { privateKeyPem, readPrivateKey } from "./keys.ts";
import { expiryOf, lifetimes } from "./lifetimes.ts";
import type { Subject, SubjectAltNames } from "./name-encoding.ts";
import type { NodeIdentity, NodeRole } from "./node-identity.ts";
import { pemDecode, pemEncode } from "./pem.ts";
import {
  checkExternalDatastore,
  checkPair,
  type PemPair,
  type ReadAuthority,
  readAuthority,
  type SuppliedPki,
} from "./supplied.ts";
import { invalidCertificate, missingUsage } from "./verify.ts";
import { readCertificates } from "./x509.ts";

export interface CheckOptions {
  readonly role: NodeRole;
  /** "managed": k8sd runs the datastore, embedded or etcd, and issues its certificates. */
  readonly datastore: "managed" | "external";
  /** True for a bootstrap. A joining node gets the authorities and the service-account key from its cluster. */
  readonly createAuthorities: boolean;
  readonly now: Date;
}

/** A node's valid supplied certificates, and the ones that are left to create. */
export interface CheckedPki {
  readonly supplied: SuppliedPki;
  readonly authorities: readonly CheckedAuthority[];
  readonly pairs: readonly CheckedPair[];
  /** undefined: to be created. Workers have none. */
  readonly serviceAccountKey: string | undefined;
  /** The datastore is external, and this node uses it. */
  readonly external: boolean;
}

export interface CheckedAuthority {
  readonly row: AuthorityRow;
  /** undefined: to be created. */
  readonly given: ReadAuthority | undefined;
}

export type CheckedPair =
  | { readonly row: CertificateRow; readonly given: PemPair }
  | { readonly row: CertificateRow; readonly wanted: { readonly subject: Subject; readonly names: SubjectAltNames } };

/** Checks the supplied certificates and that the missing ones can be created from them. Creates none, so it is cheap. */
export function checkSupplied(supplied: SuppliedPki, node: NodeIdentity, options: CheckOptions): CheckedPki {
  const { rows, authorityRows, external } = applicable(options);
  const authorities = new Map<AuthorityName, CheckedAuthority>();
  for (const row of authorityRows) authorities.set(row.name, { row, given: checkAuthority(row, supplied, options) });
  const serviceAccountKey = options.role === "worker" ? undefined : checkServiceAccountKey(supplied, options);
  if (external) checkExternalDatastore(supplied, options.now);

  const given = new Map<PairName, PemPair>();
  for (const row of rows) {
    // An authority that is yet to be created has signed nothing.
    const trusted = row.issuer === "self" ? undefined : (authorities.get(row.issuer)?.given?.trusted ?? []);
    const pair = checkPair(row, supplied, { node, trusted, now: options.now });
    if (pair !== undefined) given.set(row.name, pair);
  }
  const found = rows.map((row) => ({
    row,
    pair: given.get(row.name) ?? checkIssuer(row, authorities, given, options),
  }));
  const pairs = found.map(({ row, pair }): CheckedPair => {
    if (pair !== undefined) return { row, given: pair };
    const subject = row.subject(node);
    const issuer = row.issuer === "self" ? undefined : authorities.get(row.issuer)?.given?.signer?.certificate;
    if (issuer !== undefined) {
      const validity = { from: issuer.validFromDate, until: issuer.validToDate };
      expiryOf(subject.commonName, lifetimes.leaf, validity, options.now);
    }
    return { row, wanted: { subject, names: row.names(node, options.role) } };
  });
  return { supplied, authorities: [...authorities.values()], pairs, serviceAccountKey, external };
}

/**
 * All problems of the supplied certificates that can be found without their node. A joining node's authorities are not known
 * here either, because it gets them from its cluster.
 */
export function suppliedProblems(supplied: SuppliedPki, options: CheckOptions): readonly AppError[] {
  const found: AppError[] = [];
  const attempt = <T>(work: () => T): T | undefined => {
    try {
      return work();
    } catch (error) {
      if (!(error instanceof AppError)) throw error;
      found.push(error);
      return undefined;
    }
  };
  const { rows, authorityRows, external } = applicable(options);
  const authorities = new Map<AuthorityName, CheckedAuthority>();
  for (const row of options.createAuthorities ? authorityRows : []) {
    const checked = attempt(() => ({ row, given: checkAuthority(row, supplied, options) }));
    if (checked !== undefined) authorities.set(row.name, checked);
  }
  if (options.createAuthorities) attempt(() => checkServiceAccountKey(supplied, options));
  if (external) attempt(() => checkExternalDatastore(supplied, options.now));
  const given = new Map<PairName, PemPair>();
  for (const row of rows) {
    const issuer = row.issuer === "self" ? undefined : authorities.get(row.issuer);
    const trusted = issuer === undefined ? undefined : (issuer.given?.trusted ?? []);
    const pair = attempt(() => checkPair(row, supplied, { node: undefined, trusted, now: options.now }));
    if (pair !== undefined) given.set(row.name, pair);
  }
  for (const row of rows) {
    const absent = !supplied[`${row.name}-crt`] && !supplied[`${row.name}-key`];
    if (absent && row.issuer !== "self" && authorities.has(row.issuer))
      attempt(() => checkIssuer(row, authorities, given, options));
  }
  return found;
}

/** The certificates and authorities of a node with this role and datastore. */
function applicable(options: CheckOptions) {
  const external = options.datastore === "external" && options.role === "control-plane";
  const applies = (row: { readonly roles: readonly NodeRole[]; readonly managedDatastoreOnly?: boolean }): boolean =>
    row.roles.includes(options.role) && !(external && row.managedDatastoreOnly === true);
  return { rows: certificateTable.filter(applies), authorityRows: authorityTable.filter(applies), external };
}

function checkAuthority(row: AuthorityRow, supplied: SuppliedPki, options: CheckOptions): ReadAuthority | undefined {
  const given = readAuthority(row, supplied, options.now);
  if (given !== undefined || options.createAuthorities) return given;
  throw new AppError("invalid", `cannot complete the certificates: ${row.title} not specified`, {
    field: `${row.name}-crt`,
    remedy: "A joining node needs the authorities of its cluster.",
  });
}

/** kube-apiserver signs tokens with RSA and EC keys only. */
function checkServiceAccountKey(supplied: SuppliedPki, options: CheckOptions): string | undefined {
  const field = "service-account-key";
  const pem = supplied[field] ?? "";
  if (pem === "") {
    if (options.createAuthorities) return undefined;
    throw new AppError("invalid", `cannot complete the certificates: ${field} not specified`, { field });
  }
  const key = readPrivateKey(pem, field);
  if (key.asymmetricKeyType === "ed25519") {
    throw new AppError("invalid", `cannot use ${field}: kube-apiserver does not sign with Ed25519 keys`, {
      field,
      remedy: "Give an EC (P-256, P-384, P-521) or RSA key.",
    });
  }
  // While the key is replaced, the text also has the public half of the other one.
  const accepted = pemDecode("PUBLIC KEY", pem).map((der) => pemEncode("PUBLIC KEY", der));
  return [privateKeyPem(key), ...accepted].join("");
}

/** @returns the substitute for a certificate that was not supplied; undefined when it can be created */
function checkIssuer(
  row: CertificateRow,
  authorities: ReadonlyMap<AuthorityName, CheckedAuthority>,
  given: ReadonlyMap<PairName, PemPair>,
  options: CheckOptions,
): PemPair | undefined {
  if (row.issuer === "self") {
    if (row.scope === "node" || options.createAuthorities) return undefined;
    throw new AppError("invalid", `cannot complete the certificates: ${row.title} certificate not specified`, {
      field: `${row.name}-crt`,
    });
  }
  const authority = authorities.get(row.issuer);
  const canSign = authority !== undefined && (authority.given === undefined || authority.given.signer !== undefined);
  if (canSign) return undefined;
  const substitute = row.substitute === undefined ? undefined : given.get(row.substitute);
  if (row.substitute !== undefined && substitute !== undefined) {
    requireUsages(row, row.substitute, substitute);
    return substitute;
  }
  const title = authority?.row.title ?? row.issuer;
  throw new AppError(
    "invalid",
    `cannot complete the certificates: using an external ${title} without providing the ${row.title} certificate is not possible`,
    {
      field: `${row.name}-crt`,
      remedy: `Supply ${row.name}-crt and ${row.name}-key, or supply ${row.issuer}-key too.`,
    },
  );
}

function requireUsages(row: CertificateRow, name: PairName, substitute: PemPair): void {
  const field = `${name}-crt`;
  const usage = missingUsage(readCertificates(substitute.certificate, field)[0], row.usages);
  if (usage === undefined) return;
  const reason = `its extended key usage does not allow ${usage}Auth, and without ${row.issuer}-key the ${row.title} certificate cannot be created`;
  throw invalidCertificate(field, name, reason, `Supply ${field} with ${usage}Auth too, or supply ${row.issuer}-key.`);
}
