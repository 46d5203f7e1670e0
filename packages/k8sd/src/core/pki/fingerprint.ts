import { createHash, timingSafeEqual, type X509Certificate } from "node:crypto";
import { readCertificates } from "./x509.ts";

/** SHA-256 of the DER in lower case hex, by which nodes pin each other's certificates. */
export function fingerprint(pem: string): string {
  return fingerprintOf(readCertificates(pem, "certificate")[0]);
}

export function fingerprintOf(certificate: Pick<X509Certificate, "raw">): string {
  return createHash("sha256").update(certificate.raw).digest("hex");
}

/** Compares secrets of any length; the duration does not reveal where they differ. */
export function constantTimeEqual(left: string, right: string): boolean {
  const digest = (text: string): Buffer => createHash("sha256").update(text, "utf8").digest();
  return timingSafeEqual(digest(left), digest(right));
}
