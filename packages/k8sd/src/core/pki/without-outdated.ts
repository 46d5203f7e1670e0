import { backdateMs } from "./certificate.ts";
import { certificateTable } from "./certificate-table.ts";
import { fingerprintOf } from "./fingerprint.ts";
import type { SuppliedPki } from "./supplied.ts";
import { namesOf, readCertificates } from "./x509.ts";

export interface CertificateFacts {
  readonly commonName: string;
  readonly issuerCommonName: string;
  readonly dns: readonly string[];
  readonly ip: readonly string[];
  readonly notBefore: Date;
  readonly notAfter: Date;
  readonly isAuthority: boolean;
  /** SHA-256 of the DER, lower case hex. */
  readonly fingerprint: string;
}

/** Facts of the first certificate in a PEM text. */
export function readFacts(pem: string, field: string): CertificateFacts {
  const [certificate] = readCertificates(pem, field);
  return {
    commonName: commonNameIn(certificate.subject),
    issuerCommonName: commonNameIn(certificate.issuer),
    ...namesOf(certificate),
    notBefore: certificate.validFromDate,
    notAfter: certificate.validToDate,
    isAuthority: certificate.ca,
    fingerprint: fingerprintOf(certificate),
  };
}

/** The time from the issue of a certificate to its end. */
export function lifetimeOf({ notBefore, notAfter }: Pick<CertificateFacts, "notBefore" | "notAfter">): number {
  const validMs = notAfter.getTime() - notBefore.getTime();
  return Math.max(validMs - backdateMs, validMs / 2);
}

/**
 * A certificate is due for renewal after half of its lifetime.
 * @param spread from 0 to 1, for renewal up to a tenth of the lifetime earlier: nodes that were set up together then renew theirs
 * at different times
 */
export function renewalTime(facts: Pick<CertificateFacts, "notBefore" | "notAfter">, spread = 0): Date {
  return new Date(facts.notAfter.getTime() - lifetimeOf(facts) * (0.5 + 0.1 * spread));
}

/**
 * The shared secrets without certificates that are due for renewal, so that a joining node creates new ones. Certificates of
 * an external authority stay, because they cannot be created.
 */
export function withoutOutdated(shared: SuppliedPki, now: Date): SuppliedPki {
  const outdated = new Set<string>();
  for (const { name, issuer } of certificateTable) {
    const pem = shared[`${name}-crt`];
    if (!pem || issuer === "self" || !shared[`${issuer}-key`]) continue;
    if (renewalTime(readFacts(pem, `${name}-crt`)) <= now) outdated.add(`${name}-crt`).add(`${name}-key`);
  }
  return Object.fromEntries(Object.entries(shared).filter(([key]) => !outdated.has(key)));
}

/** Node.js prints one attribute per line. */
function commonNameIn(name: string | undefined): string {
  return /^CN=(.*)$/m.exec(name ?? "")?.[1] ?? "";
}
