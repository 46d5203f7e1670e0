import { AppError } from "@k8sd/lib/app-error.ts";
import { ipBytes, isIp, normalizeIp } from "@k8sd/lib/ip.ts";
import { type Asn1, context, oid, sequence, set, utf8String } from "./asn1.ts";

export interface Subject {
  readonly commonName: string;
  readonly organization?: string;
  /** The UID of the Kubernetes user that the certificate authenticates. */
  readonly uid?: string;
}

export interface SubjectAltNames {
  readonly dns: readonly string[];
  readonly ip: readonly string[];
}

export const noNames: SubjectAltNames = { dns: [], ip: [] };

const commonNameOid = "2.5.4.3";
const organizationOid = "2.5.4.10";
/** Defined by Kubernetes for the UID of a user. */
const uidOid = "1.3.6.1.4.1.57683.2";
const dnsPattern = /^(?:\*\.)?(?:[a-z0-9_](?:[a-z0-9_-]{0,61}[a-z0-9_])?\.)*[a-z0-9_](?:[a-z0-9_-]{0,61}[a-z0-9_])?$/;

/**
 * Removes duplicates, converts names to lower case and removes the zones of addresses. Keeps the order.
 * @param names DNS names, or addresses of machines that are named after theirs
 */
export function altNames(names: readonly string[], ip: readonly string[]): SubjectAltNames {
  const dns = names.filter((name) => name !== "" && !isIp(name));
  return {
    dns: [...new Set(dns.map((name) => name.toLowerCase()))],
    ip: [...new Set([...ip, ...names.filter((name) => isIp(name))].map(normalizeIp))],
  };
}

/** True for an ASCII name, which may contain underscores and start with one `*`. */
export function isDnsName(name: string): boolean {
  return name.length <= 253 && dnsPattern.test(name.toLowerCase());
}

/**
 * Separates DNS names from IP addresses.
 * @param field the configuration key the values came from
 */
export function readSans(values: readonly string[], field: string): SubjectAltNames {
  const addresses = values.filter((value) => isIp(value));
  const names = values.filter((value) => !isIp(value)).map((name) => name.toLowerCase());
  const wrong = names.find((name) => !isDnsName(name));
  if (wrong !== undefined) {
    throw new AppError(
      "invalid",
      `cannot use ${field}: ${JSON.stringify(wrong)} is neither an IP address nor a DNS name`,
      {
        field,
        remedy: "Give plain host names or IP addresses, without scheme, port or brackets.",
      },
    );
  }
  return altNames(names, addresses);
}

/** A distinguished name with the organization first, as in Go. */
export function distinguishedName(subject: Subject): Asn1 {
  const attribute = (type: string, value: string): Asn1 => set(sequence(oid(type), utf8String(value)));
  return sequence(
    ...(subject.organization === undefined ? [] : [attribute(organizationOid, subject.organization)]),
    attribute(commonNameOid, subject.commonName),
    ...(subject.uid === undefined ? [] : [attribute(uidOid, subject.uid)]),
  );
}

/** The GeneralNames of a subjectAltName extension. */
export function generalNames(names: SubjectAltNames): Asn1 {
  return sequence(
    ...names.dns.map((name) => context(2, Buffer.from(name, "ascii"))),
    ...names.ip.map((address) => context(7, ipBytes(address))),
  );
}
