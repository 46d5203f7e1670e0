import { join } from "node:path";
import type { FileSpec } from "@k8sd/lib/write-file.ts";
import type { AuthorityName, AuthorityRow } from "./authority-table.ts";
import { certifyKey, createAuthority, type Issuer, issueFrom, issuerOf } from "./certificate.ts";
import type { PairName, StoredIn } from "./certificate-table.ts";
import { type CheckedAuthority, type CheckedPair, type CheckedPki, type CheckOptions, checkSupplied } from "./check.ts";
import { generateKey, privateKeyPem, publicKeyOf } from "./keys.ts";
import { lifetimes } from "./lifetimes.ts";
import { noNames } from "./name-encoding.ts";
import type { NodeIdentity } from "./node-identity.ts";
import { pemDecode, pemEncode } from "./pem.ts";
import type { PemPair, PkiKey, SuppliedPki } from "./supplied.ts";
import { withChain } from "./with-chain.ts";

export interface PkiOptions extends CheckOptions {
  /** Writes ca.key and client-ca.key, with which kube-controller-manager signs certificate requests. */
  readonly signingKeysOnDisk: boolean;
  readonly paths: { readonly pki: string; readonly state: string };
}

export interface KubeconfigCredentials extends PemPair, Omit<Extract<StoredIn, { in: "kubeconfig" }>, "in"> {
  readonly certificateAuthority: string;
}

export interface CompletedPki {
  /** All files below the PKI and state directories, with mode 0600. */
  readonly files: readonly FileSpec[];
  readonly kubeconfigs: readonly KubeconfigCredentials[];
  readonly pairs: { readonly [Name in PairName]?: PemPair };
  /** The cluster's shared secrets, stored sealed. A joining node passes them to `completePki`. */
  readonly cluster: SuppliedPki;
}

interface KnownAuthority {
  readonly row: AuthorityRow;
  readonly pem: string;
  /** undefined for an external authority, whose key was not supplied. */
  readonly signer: { readonly issuer: Issuer; readonly keyPem: string } | undefined;
}

/** Creates the certificates and keys of a node that were not supplied, after a check of the supplied ones. Writes no files. */
export function completePki(supplied: SuppliedPki, node: NodeIdentity, options: PkiOptions): CompletedPki {
  const checked = checkSupplied(supplied, node, options);
  const authorities = checked.authorities.map((authority) => completeAuthority(authority, options.now));
  const issuers = new Map(authorities.map(({ row, signer }) => [row.name, signer?.issuer]));
  const ca = authorities.find(({ row }) => row.name === "ca")?.pem;
  const chain = { "ca-crt": ca, "ca-cross-crt": checked.supplied["ca-cross-crt"] };
  const pairs = checked.pairs.map((pair) => ({ row: pair.row, pair: completePair(pair, issuers, chain, options.now) }));
  return assemble(checked, authorities, pairs, options);
}

function completeAuthority({ row, given }: CheckedAuthority, now: Date): KnownAuthority {
  if (given !== undefined) {
    const { pem, signer } = given;
    return { row, pem, signer: signer && { issuer: issuerOf(signer), keyPem: signer.keyPem } };
  }
  const privateKey = generateKey();
  const template = { subject: { commonName: row.commonName }, names: noNames, usages: "authority" } as const;
  const { pem, issuer } = createAuthority({ ...template, lifetimeMs: lifetimes.authority, now }, privateKey);
  return { row, pem, signer: { issuer, keyPem: privateKeyPem(privateKey) } };
}

function completePair(
  checked: CheckedPair,
  issuers: ReadonlyMap<AuthorityName, Issuer | undefined>,
  chain: SuppliedPki,
  now: Date,
): PemPair {
  if ("given" in checked) return checked.given;
  const { row, wanted } = checked;
  const issuer = row.issuer === "self" ? undefined : issuers.get(row.issuer);
  const privateKey = generateKey();
  const template = { ...wanted, usages: row.usages, now };
  const certificate =
    issuer === undefined
      ? certifyKey(template, privateKey)
      : issueFrom({ ...template, publicKey: publicKeyOf(privateKey), lifetimeMs: lifetimes.leaf }, issuer);
  return { certificate: withChain(certificate, row, chain), key: privateKeyPem(privateKey) };
}

type CompletePair = Pick<CheckedPair, "row"> & { readonly pair: PemPair };

function assemble(
  checked: CheckedPki,
  authorities: readonly KnownAuthority[],
  complete: readonly CompletePair[],
  options: PkiOptions,
): CompletedPki {
  const files: FileSpec[] = [];
  const kubeconfigs: KubeconfigCredentials[] = [];
  const pairs: { [Name in PairName]?: PemPair } = {};
  const cluster: { [Key in PkiKey]?: string } = {};
  const controlPlane = options.role === "control-plane";
  const add = (root: "pki" | "state", name: string, content: string): void => {
    files.push({ path: join(options.paths[root], name), content, mode: 0o600 });
  };

  // kube-controller-manager refuses a file with several certificates. Then it gets files of its own for both CAs (`Signing`).
  const hasChain = authorities.some(
    ({ row, pem, signer }) => row.kubernetesSigner && signer !== undefined && pemDecode("CERTIFICATE", pem).length > 1,
  );
  for (const { row, pem, signer } of authorities) {
    add("pki", `${row.file}.crt`, pem);
    cluster[`${row.name}-crt`] = pem;
    if (signer === undefined || !controlPlane) continue;
    cluster[`${row.name}-key`] = signer.keyPem;
    if (!row.kubernetesSigner || !options.signingKeysOnDisk) continue;
    add("pki", `${row.file}.key`, signer.keyPem);
    const [first] = pemDecode("CERTIFICATE", pem);
    if (first !== undefined && hasChain) add("pki", `${row.file}-signer.crt`, pemEncode("CERTIFICATE", first));
  }
  const certificateAuthority = cluster["ca-crt"] ?? "";
  for (const { row, pair } of complete) {
    pairs[row.name] = pair;
    if (row.stored.in === "kubeconfig") {
      const { in: _in, ...stored } = row.stored;
      kubeconfigs.push({ ...stored, certificateAuthority, ...pair });
    } else {
      add(row.stored.in, `${row.stored.file}.crt`, pair.certificate);
      add(row.stored.in, `${row.stored.file}.key`, pair.key);
    }
    if (row.scope === "node") continue;
    cluster[`${row.name}-crt`] = pair.certificate;
    cluster[`${row.name}-key`] = pair.key;
  }
  if (controlPlane) {
    const key = checked.serviceAccountKey ?? privateKeyPem(generateKey());
    add("pki", "serviceaccount.key", key);
    cluster["service-account-key"] = key;
  }
  for (const key of controlPlane ? (["ca-cross-crt", "cluster-former"] as const) : []) {
    const inherited = checked.supplied[key];
    if (inherited !== undefined) cluster[key] = inherited;
  }
  const url = checked.supplied["datastore-url"] ?? "";
  if (controlPlane && url !== "") {
    add("state", "datastore-url", url);
    cluster["datastore-url"] = url;
  }
  for (const [key, file] of checked.external ? externalFiles : []) {
    const pem = checked.supplied[key] ?? "";
    if (pem === "") continue;
    add("pki", file, pem);
    cluster[key] = pem;
  }
  return { files, kubeconfigs, pairs, cluster };
}

const externalFiles = [
  ["datastore-ca-crt", "etcd/ca.crt"],
  ["datastore-client-crt", "etcd/client.crt"],
  ["datastore-client-key", "etcd/client.key"],
] as const satisfies readonly (readonly [PkiKey, string])[];
