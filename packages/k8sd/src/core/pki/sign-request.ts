import { AppError } from "@k8sd/lib/app-error.ts";
import { isLoopback } from "@k8sd/lib/ip.ts";
import { type Authority, issueCertificate } from "./certificate.ts";
import { certificateRow, type PairName } from "./certificate-table.ts";
import { parseCsr } from "./csr.ts";
import { lifetimes } from "./lifetimes.ts";
import type { NodeIdentity, NodeRole } from "./node-identity.ts";

export interface SigningContext {
  /** The requesting node, from its record. */
  readonly node: NodeIdentity;
  readonly role: NodeRole;
  readonly authority: Authority;
  readonly now: Date;
  readonly lifetimeMs?: number;
}

/** @throws AppError unless the request has the node's subject and only the node's names */
export function checkRequest(name: PairName, csrPem: string, { node, role }: Pick<SigningContext, "node" | "role">) {
  const row = certificateRow(name);
  const csr = parseCsr(csrPem);
  const subject = row.subject(node);
  const refuse = (reason: string): AppError =>
    new AppError("forbidden", `cannot sign the request for ${row.title} of ${node.nodeName}: ${reason}`);
  if (!row.roles.includes(role)) throw refuse(`a ${role} node has no such certificate`);
  if (csr.commonName !== subject.commonName) throw refuse(`its common name is not ${subject.commonName}`);
  if (csr.organizations.some((organization) => organization !== subject.organization))
    throw refuse("it asks for an organization that is not the node's");
  if (csr.otherNames) throw refuse("it asks for names that are neither DNS names nor IP addresses");
  const names = row.names(node, role);
  const foreign = [
    ...csr.names.dns.filter((dns) => !names.dns.includes(dns)),
    // Workers ask for loopback addresses too, and do not get them.
    ...csr.names.ip.filter((ip) => !names.ip.includes(ip) && !isLoopback(ip)),
  ];
  if (foreign.length > 0) throw refuse(`${foreign.slice(0, 5).join(", ")} is not a name or address of the node`);
  return { row, csr, subject, names };
}

/**
 * Signs a node's request for a certificate of the table, whoever approved it. The certificate gets the names from the node's record.
 */
export function signRequest(name: PairName, csrPem: string, context: SigningContext): string {
  const { row, csr, subject, names } = checkRequest(name, csrPem, context);
  return issueCertificate(
    {
      subject,
      names,
      publicKey: csr.publicKey,
      usages: row.usages,
      lifetimeMs: context.lifetimeMs ?? lifetimes.leaf,
      now: context.now,
    },
    context.authority,
  );
}
