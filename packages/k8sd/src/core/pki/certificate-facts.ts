import { fingerprintOf } from "./fingerprint.ts";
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

/** Node.js prints one attribute per line. */
function commonNameIn(name: string | undefined): string {
  return /^CN=(.*)$/m.exec(name ?? "")?.[1] ?? "";
}
