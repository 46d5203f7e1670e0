import { type KeyObject, sign, verify, type X509Certificate } from "node:crypto";
import { AppError } from "@k8sd/lib/app-error.ts";
import { type Usage, usageOid } from "./certificate.ts";
import { maySignCertificates } from "./x509.ts";

export function invalidCertificate(field: string, title: string, reason: string, remedy: string): AppError {
  return new AppError("invalid", `cannot use ${field}: ${title} certificate validation failure: ${reason}`, {
    field,
    remedy,
  });
}

/** Why the certificate is not valid now; undefined when it is. */
export function dateProblem(certificate: X509Certificate, now: Date): string | undefined {
  if (certificate.validToDate <= now) return `it expired at ${certificate.validToDate.toISOString()}`;
  if (certificate.validFromDate > now) return `it is not valid before ${certificate.validFromDate.toISOString()}`;
  return undefined;
}

export function matchesKey(certificate: X509Certificate, privateKey: KeyObject): boolean {
  if (!certificate.checkPrivateKey(privateKey)) return false;
  // OpenSSL compares only the public half, which a damaged key may still have.
  const data = Buffer.from("k8sd");
  const hash = privateKey.asymmetricKeyType === "ed25519" ? undefined : "sha256";
  try {
    return verify(hash, data, certificate.publicKey, sign(hash, data, privateKey));
  } catch {
    return false;
  }
}

const anyUsage = "2.5.29.37.0";

/** The first of the usages that the certificate does not allow. */
export function missingUsage(certificate: X509Certificate, usages: readonly Usage[]): Usage | undefined {
  // Without the extension every usage is allowed. Node.js then returns undefined, other than its type declarations say.
  const allowed = certificate.keyUsage as readonly string[] | undefined;
  if (allowed === undefined || allowed.includes(anyUsage)) return undefined;
  return usages.find((usage) => !allowed.includes(usageOid[usage]));
}

/** True when a chain of valid signatures leads from the leaf to a trusted certificate. */
export function chainsTo(
  leaf: X509Certificate,
  intermediates: readonly X509Certificate[],
  trusted: readonly X509Certificate[],
  now: Date,
): boolean {
  let current = leaf;
  for (let depth = 0; depth <= intermediates.length; depth++) {
    const subject = current;
    const issued = (issuer: X509Certificate): boolean =>
      subject.checkIssued(issuer) && maySignCertificates(issuer) && subject.verify(issuer.publicKey);
    if (trusted.some(issued)) return true;
    const next = intermediates.find((issuer) => issued(issuer) && dateProblem(issuer, now) === undefined);
    if (next === undefined) return false;
    current = next;
  }
  return false;
}

export function isIssuedBy(certificate: X509Certificate, issuer: X509Certificate): boolean {
  return certificate.checkIssued(issuer) && certificate.verify(issuer.publicKey);
}
