import { errorReport } from "@k8sd/lib/app-error.ts";
import type { Notice } from "../../core/node/notices.ts";
import type { IssuedRow } from "../../core/node/own-certificates.ts";
import type { CertificateFacts } from "../../core/pki/certificate-facts.ts";
import { shownName } from "../../core/pki/certificate-table.ts";

export interface PresentCertificate {
  readonly row: IssuedRow;
  readonly facts: CertificateFacts;
}

type Certificates = readonly PresentCertificate[];

/** The attempt to renew these certificates failed. */
export function failureNotice(certificates: Certificates, error: unknown, now: number): Notice {
  const message = `cannot renew the certificates of this node, and tries again; the first of them ${endOf(certificates, now)}: ${errorReport(error)}`;
  return { reason: "NotRenewed", message, ...unlessExpired(certificates, now) };
}

/** These files are not as k8sd writes them, so it does not replace them. */
export function unreadableNotice(problems: readonly string[]): Notice {
  const message = `cannot read certificates of this node, and does not renew them: ${problems.join("; ")}. Restore these files`;
  return { reason: "Unreadable", message, harmless: true };
}

export function externalNotice(certificates: Certificates, now: number): Notice {
  const list = certificates.map(({ row }) => shownName(row)).join(", ");
  const message = `the cluster does not have the CA keys for these certificates, and the first of them ${endOf(certificates, now)}: ${list}. Replace them with 'k8s refresh-certs --external-certificates'`;
  return { reason: "External", message, ...unlessExpired(certificates, now) };
}

export function authorityNotice(certificates: Certificates, now: number): Notice {
  const authorities = [...new Set(certificates.map(({ facts }) => facts.issuerCommonName))].join(", ");
  const message = `a CA of the cluster ${endOf(certificates, now)}, with all its certificates: ${authorities}. Before then, run 'k8s certs rotate' on a control plane, or move the workloads to a new cluster if you supplied this CA`;
  return { reason: "AuthorityEnds", message, ...unlessExpired(certificates, now) };
}

/** New certificates are not valid yet, or due again at once. */
export function clockNotice(now: number): Notice {
  const time = new Date(now).toISOString();
  const message = `the clock of this machine shows ${time}, at which the certificates that it just got from the cluster cannot be used or are old. Set the clock, and let it follow a time server`;
  return { reason: "WrongClock", message };
}

/** Nothing can be said of the certificates then. */
export function earlyNotice(now: number, authorityStart: Date): Notice {
  const message = `the clock of this machine shows ${new Date(now).toISOString()}, and the cluster's CA is not valid before ${authorityStart.toISOString()}. Set the clock, and let it follow a time server`;
  return { reason: "WrongClock", message };
}

function endOf(certificates: Certificates, now: number): string {
  const end = firstEnd(certificates);
  return `${end <= now ? "expired" : "expires"} at ${new Date(end).toISOString()}`;
}

function unlessExpired(certificates: Certificates, now: number): Pick<Notice, "harmless"> {
  return firstEnd(certificates) <= now ? {} : { harmless: true };
}

const firstEnd = (certificates: Certificates): number =>
  Math.min(...certificates.map(({ facts }) => facts.notAfter.getTime()));
