import { X509Certificate } from "node:crypto";
import { type Problem, problem } from "./problems.ts";

/** Checks an optional key with CA certificates. Does not quote the value, which may be a private key by mistake. */
export function caProblems(field: string, text: string | undefined): readonly Problem[] {
  if (!text || areCertificates(text)) return [];
  const remedy = `Give the content of the file, without a key: ${field}="$(cat ca.crt)".`;
  return [problem(field, `${field} is not a certificate in PEM`, remedy)];
}

/** Go refuses a bundle in which one certificate is damaged. */
function areCertificates(text: string): boolean {
  const blocks = text.match(/^-----BEGIN CERTIFICATE-----[^-]*(-----END CERTIFICATE-----)?/gm) ?? [];
  try {
    return blocks.map((block) => new X509Certificate(block)).length > 0 && !text.includes("PRIVATE KEY");
  } catch {
    return false;
  }
}
