import { certifyKey } from "./certificate.ts";
import { generateKey, privateKeyPem } from "./keys.ts";
import type { PemPair, SuppliedPki } from "./supplied.ts";
import { namesOf, readCertificates } from "./x509.ts";

/**
 * The TLS server name with which a node asks for the certificate that it has pinned. A label of DNS has at most 63 characters.
 * @param fingerprint of that certificate
 */
export const serverNameFor = (fingerprint: string): string => `${fingerprint.slice(0, 32)}.k8sd`;

/** All certificates that k8sd's API has had, the present one first. Nodes that were away still ask for an earlier one. */
export function apiPairsOf(secrets: SuppliedPki): readonly PemPair[] {
  const { "cluster-crt": certificate, "cluster-key": key, "cluster-former": former } = secrets;
  return [...(certificate && key ? [{ certificate, key }] : []), ...(JSON.parse(former || "[]") as PemPair[])];
}

/** The secrets that change when the API gets this certificate. */
export function withApiPair(secrets: SuppliedPki, { certificate, key }: PemPair): SuppliedPki {
  const former = apiPairsOf(secrets).filter((pair) => pair.certificate !== certificate);
  return { "cluster-crt": certificate, "cluster-key": key, "cluster-former": JSON.stringify(former) };
}

/** A certificate with a new key and the names of the present one. */
export function createApiPair(present: string): PemPair {
  const key = generateKey();
  const names = namesOf(readCertificates(present, "cluster-crt")[0]);
  const certificate = certifyKey({ subject: { commonName: "k8sd-cluster" }, names, usages: ["server"] }, key);
  return { certificate, key: privateKeyPem(key) };
}
