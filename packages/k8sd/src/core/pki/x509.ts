import { X509Certificate } from "node:crypto";
import { AppError } from "@k8sd/lib/app-error.ts";
import { ipText } from "@k8sd/lib/ip.ts";
import { type Asn1, bytesOf, contextParts, fromDer, isContext, octetsOf, oidOf, sequenceParts } from "./asn1.ts";
import { maxPemBytes } from "./keys.ts";
import type { SubjectAltNames } from "./name-encoding.ts";
import { missingPem, pemDecode, pemEncode } from "./pem.ts";

export const extensionOid = {
  subjectKeyIdentifier: "2.5.29.14",
  keyUsage: "2.5.29.15",
  subjectAltName: "2.5.29.17",
  basicConstraints: "2.5.29.19",
  authorityKeyIdentifier: "2.5.29.35",
  extendedKeyUsage: "2.5.29.37",
} as const;

/** No certificate chain in use is longer. */
const maxCertificates = 16;

/**
 * Reads all certificates of a PEM text; throws when there is none.
 * @param field the configuration key the PEM came from
 */
export function readCertificates(pem: string, field: string): readonly [X509Certificate, ...X509Certificate[]] {
  const blocks = pem.length > maxPemBytes ? [] : pemDecode("CERTIFICATE", pem);
  const invalid = (reason: string, cause?: unknown): AppError =>
    new AppError("invalid", `cannot use ${field}: ${reason}`, {
      field,
      remedy: "Give the certificate in PEM form, with any intermediate certificates after it.",
      cause,
    });
  if (blocks.length > maxCertificates) throw invalid(`it contains more than ${maxCertificates} certificates`);
  try {
    const [first, ...rest] = blocks.map((block) => {
      const certificate = new X509Certificate(pemEncode("CERTIFICATE", block));
      // OpenSSL ignores what follows a certificate. Programs in Go do not start with it.
      if (!certificate.raw.equals(block)) throw new RangeError("the block contains more than a certificate");
      return certificate;
    });
    if (first !== undefined) return [first, ...rest];
  } catch (cause) {
    throw invalid("it is not an X.509 certificate", cause);
  }
  throw invalid(
    pem.length > maxPemBytes ? `it is longer than ${maxPemBytes} bytes` : missingPem(pem, "contains no certificate"),
  );
}

/** Parts of a certificate that Node.js does not provide in their encoded form. */
export function tbsFields(certificate: X509Certificate): {
  readonly subject: Asn1;
  readonly extensions: readonly Asn1[];
} {
  const [tbs] = sequenceParts(fromDer(certificate.raw));
  const fields = tbs === undefined ? [] : sequenceParts(tbs);
  // The version, [0], is absent in version 1 certificates.
  const subject = fields[isContext(fields[0], 0) ? 5 : 4];
  if (subject === undefined) throw new RangeError("the certificate has no subject");
  const wrapper = fields.find((field) => isContext(field, 3));
  const list = wrapper === undefined ? undefined : contextParts(wrapper, 3)[0];
  return { subject, extensions: list === undefined ? [] : sequenceParts(list) };
}

/** The value of an extension; undefined when the certificate does not have it. */
export function extensionValue(certificate: X509Certificate, id: string): Asn1 | undefined {
  return findExtension(tbsFields(certificate).extensions, id);
}

export function findExtension(extensions: readonly Asn1[], id: string): Asn1 | undefined {
  for (const extension of extensions) {
    const parts = sequenceParts(extension);
    const [name] = parts;
    const value = parts.at(-1);
    if (name !== undefined && value !== undefined && oidOf(name) === id) return fromDer(octetsOf(value));
  }
  return undefined;
}

/** The DNS names and IP addresses of a certificate, without other kinds of names such as URIs. */
export function namesOf(certificate: X509Certificate): SubjectAltNames {
  return readGeneralNames(extensionValue(certificate, extensionOid.subjectAltName));
}

export function readGeneralNames(value: Asn1 | undefined): SubjectAltNames {
  const names = value === undefined ? [] : sequenceParts(value);
  return {
    dns: names.filter((name) => isContext(name, 2)).map((name) => bytesOf(name).toString("latin1").toLowerCase()),
    ip: names.filter((name) => isContext(name, 7)).map((name) => ipText(bytesOf(name))),
  };
}

/** True when the certificate is an authority and its key usage, if it has one, allows signing certificates. */
export function maySignCertificates(certificate: X509Certificate): boolean {
  if (!certificate.ca) return false;
  const usage = extensionValue(certificate, extensionOid.keyUsage);
  return usage === undefined || ((bytesOf(usage)[1] ?? 0) & 0b0000_0100) !== 0;
}
