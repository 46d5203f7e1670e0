import type { CertificateRow } from "./certificate-table.ts";
import type { SuppliedPki } from "./supplied.ts";
import { readCertificates } from "./x509.ts";

/**
 * Adds what clients need that know only the root of the API servers' CA, which may be an intermediate one, or only its predecessor.
 */
export function withChain(leaf: string, { issuer }: Pick<CertificateRow, "issuer">, secrets: SuppliedPki): string {
  const { "ca-crt": authority, "ca-cross-crt": cross = "" } = secrets;
  if (issuer !== "ca" || !authority) return leaf;
  const intermediates = readCertificates(authority, "ca-crt").filter((each) => each.subject !== each.issuer);
  return [leaf, ...intermediates, cross].join("");
}
