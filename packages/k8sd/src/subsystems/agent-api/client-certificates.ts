import type { X509Certificate } from "node:crypto";
import { AppError } from "@k8sd/lib/app-error.ts";
import type { TlsKeyPair } from "../../core/http/listeners.ts";
import { type Authority, issueCertificate, selfSign } from "../../core/pki/certificate.ts";
import { generateKey, privateKeyPem, readPrivateKey } from "../../core/pki/keys.ts";
import { lifetimes } from "../../core/pki/lifetimes.ts";
import { noNames, type SubjectAltNames } from "../../core/pki/name-encoding.ts";
import { readCertificates } from "../../core/pki/x509.ts";
import type { AgentRole } from "./methods.ts";
import type { AgentApiAuthority } from "./store.ts";

/** The organization in a client's certificate is its role. */
const organizations: Readonly<Record<AgentRole, string>> = { admin: "k8sd:agent-admin", viewer: "k8sd:agent-viewer" };

/** Creates the authority that issues the certificates of the agent API's server and clients, and nothing else. */
export function createAgentAuthority(now: Date): AgentApiAuthority {
  const key = generateKey();
  const subject = { commonName: "k8sd-agent-api-ca" };
  const template = { subject, names: noNames, usages: "authority", lifetimeMs: lifetimes.authority, now } as const;
  return { certificate: selfSign(template, key), key: privateKeyPem(key) };
}

function authorityOf({ certificate, key }: AgentApiAuthority): Authority {
  const [first] = readCertificates(certificate, "agent API");
  return { certificate: first, privateKey: readPrivateKey(key, "agent API") };
}

export function issueServerPair(authority: AgentApiAuthority, names: SubjectAltNames, now: Date): TlsKeyPair {
  const privateKey = generateKey();
  const cert = issueCertificate(
    {
      subject: { commonName: "k8sd-agent-api" },
      names,
      publicKey: privateKey,
      usages: ["server"],
      lifetimeMs: lifetimes.leaf,
      now,
    },
    authorityOf(authority),
  );
  return { cert, key: privateKeyPem(privateKey) };
}

export interface ClientOrder {
  readonly name: string;
  readonly role: AgentRole;
  /** 0 = one year. */
  readonly lifetimeMs: number;
}

export function issueClientPair(
  authority: AgentApiAuthority,
  { name, role, lifetimeMs }: ClientOrder,
  now: Date,
): TlsKeyPair {
  if (!/^[\w.@-]{1,64}$/.test(name)) {
    throw new AppError("invalid", `cannot issue a certificate for ${JSON.stringify(name)}`, {
      field: "name",
      remedy: "Use at most 64 letters, digits and the characters . _ @ -",
    });
  }
  const privateKey = generateKey();
  const subject = { commonName: name, organization: organizations[role] };
  const cert = issueCertificate(
    {
      subject,
      names: noNames,
      publicKey: privateKey,
      usages: ["client"],
      now,
      lifetimeMs: lifetimeMs === 0 ? lifetimes.leaf : lifetimeMs,
    },
    authorityOf(authority),
  );
  return { cert, key: privateKeyPem(privateKey) };
}

export interface AgentClient {
  readonly name: string;
  readonly role: AgentRole;
}

/** Reads a client from its certificate, whose signature the TLS handshake has verified. */
export function clientOf(certificate: X509Certificate): AgentClient | undefined {
  const { O: organization, CN: name } = certificate.toLegacyObject().subject;
  const role = (["admin", "viewer"] as const).find((each) => organizations[each] === organization);
  return role === undefined || typeof name !== "string" ? undefined : { name, role };
}
