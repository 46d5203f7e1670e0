import { X509Certificate } from "node:crypto";
import { type Asn1, asn1True, fromDer, isContext, oidOf, sequenceParts, setParts, toDer } from "./asn1.ts";
import { pemDecode, pemEncode } from "./pem.ts";
import { extensionOid, tbsFields } from "./x509.ts";

/** Writes the certificates of a text in the usual layout. Go skips a block that shares a line with other text. */
export function normalizeCaBundle(text: string): string {
  return pemDecode("CERTIFICATE", text)
    .map((block) => pemEncode("CERTIFICATE", block))
    .join("");
}

/** The reason why Go programs refuse a bundle even in the usual layout. One bad certificate is enough. */
export function caBundleFault(text: string): string | undefined {
  const damaged = "is not a certificate in PEM";
  const blocks = pemDecode("CERTIFICATE", text);
  const begun = text.split("-----BEGIN CERTIFICATE-----").length - 1;
  if (begun === 0 || begun !== blocks.length || text.includes("PRIVATE KEY")) return damaged;
  try {
    for (const block of blocks) {
      const certificate = new X509Certificate(pemEncode("CERTIFICATE", block));
      if (!certificate.raw.equals(block)) return damaged;
      const flaw = flawOf(certificate);
      if (flaw !== undefined) return `has a certificate with ${flaw}, which Kubernetes refuses`;
    }
    return undefined;
  } catch {
    return damaged;
  }
}

/** P-224, P-256, P-384 and P-521. */
const curves: readonly string[] = ["1.3.132.0.33", "1.2.840.10045.3.1.7", "1.3.132.0.34", "1.3.132.0.35"];
const ecPublicKey = "1.2.840.10045.2.1";
const authorityInfoAccess = "1.3.6.1.5.5.7.1.1";
const neverCritical: readonly string[] = [
  extensionOid.subjectKeyIdentifier,
  extensionOid.authorityKeyIdentifier,
  authorityInfoAccess,
];
const objectIdentifier = 6;
const printableString = 19;

/** Finds what OpenSSL reads and writes, and Go's `x509.ParseCertificate` refuses. */
function flawOf(certificate: X509Certificate): string | undefined {
  if (certificate.serialNumber.startsWith("-")) return "a negative serial number";
  const fields = partsOf(partsOf(fromDer(certificate.raw))[0]);
  const [, , issuer, , subject, key] = fields.slice(isContext(fields[0], 0) ? 1 : 0);
  const [algorithm, curve] = partsOf(partsOf(key)[0]);
  const hasUsualCurve = curve?.type === objectIdentifier && curves.includes(oidOf(curve));
  if (algorithm !== undefined && oidOf(algorithm) === ecPublicKey && !hasUsualCurve) return "an unsupported curve";
  const attributes = [issuer, subject].flatMap(partsOf).flatMap(setParts);
  if (attributes.some((attribute) => isMislabelled(partsOf(attribute)[1]))) return "an invalid character in a name";
  const seen = new Set<string>();
  for (const [name, critical] of tbsFields(certificate).extensions.map(partsOf)) {
    const id = name === undefined ? "" : oidOf(name);
    if (seen.has(id)) return `the extension ${id} twice`;
    if (neverCritical.includes(id) && isTrue(critical)) return `the extension ${id} marked as critical`;
    seen.add(id);
  }
  return undefined;
}

const partsOf = (value: Asn1 | undefined): readonly Asn1[] => (value === undefined ? [] : sequenceParts(value));

const isTrue = (value: Asn1 | undefined): boolean => value !== undefined && toDer(value).equals(toDer(asn1True));

const isMislabelled = (text: Asn1 | undefined): boolean =>
  text?.type === printableString && /[^A-Za-z\d '()+,./:=?*&-]/.test(String(text.value));
