import type { X509Certificate } from "node:crypto";
import { type AuthorityName, authorityTable } from "./authority-table.ts";
import { createAuthority, issueFrom, issuerOf } from "./certificate.ts";
import { readFacts } from "./certificate-facts.ts";
import { generateKey, privateKeyPem, publicKeyOf, readPrivateKey } from "./keys.ts";
import { lifetimes } from "./lifetimes.ts";
import { noNames } from "./name-encoding.ts";
import { pemDecode, pemEncode } from "./pem.ts";
import type { SuppliedPki } from "./supplied.ts";
import { readCertificates } from "./x509.ts";

/** A server sends the chain in every handshake. */
const maxChain = 3;

/** The keys and CA certificates that sign now, without others that are only trusted. Leaves out CAs that k8sd did not create. */
export function replaceableSecrets(known: SuppliedPki): SuppliedPki {
  const found: { -readonly [Key in keyof SuppliedPki]: string } = {};
  for (const name of replaceableAuthorities(known)) {
    found[`${name}-crt`] = pemOf(readCertificates(known[`${name}-crt`] ?? "", `${name}-crt`)[0]);
    found[`${name}-key`] = known[`${name}-key`] ?? "";
  }
  const key = known["service-account-key"];
  if (key) found["service-account-key"] = privateKeyPem(readPrivateKey(key, "service-account-key"));
  if (found["ca-crt"] && known["ca-cross-crt"]) found["ca-cross-crt"] = known["ca-cross-crt"];
  return found;
}

/** The CAs whose successors k8sd can create. Those of the user have another name, or no key here. */
export function replaceableAuthorities(known: SuppliedPki): readonly AuthorityName[] {
  return authorityTable.flatMap(({ name, commonName }) => {
    const certificate = known[`${name}-crt`];
    if (!certificate || !known[`${name}-key`]) return [];
    const facts = readFacts(certificate, `${name}-crt`);
    return facts.commonName === commonName && facts.issuerCommonName === commonName ? [name] : [];
  });
}

/** Creates a new key or CA for each of the present ones. */
export function createSuccessors(present: SuppliedPki, now: Date): SuppliedPki {
  const created: { -readonly [Key in keyof SuppliedPki]: string } = {};
  for (const { name, commonName } of authorityTable) {
    const certificate = present[`${name}-crt`];
    if (!certificate) continue;
    const key = generateKey();
    const template = { subject: { commonName }, names: noNames, usages: "authority", now } as const;
    created[`${name}-crt`] = createAuthority({ ...template, lifetimeMs: lifetimes.authority }, key).pem;
    created[`${name}-key`] = privateKeyPem(key);
    if (name !== "ca") continue;
    const predecessor = {
      certificate: readCertificates(certificate, "ca-crt")[0],
      privateKey: readPrivateKey(present["ca-key"] ?? "", "ca-key"),
    };
    const lifetimeMs = predecessor.certificate.validToDate.getTime() - now.getTime();
    const cross = issueFrom({ ...template, publicKey: publicKeyOf(key), lifetimeMs }, issuerOf(predecessor));
    const chain = pemDecode("CERTIFICATE", cross + (present["ca-cross-crt"] ?? ""));
    created["ca-cross-crt"] = chain
      .slice(0, maxChain)
      .map((der) => pemEncode("CERTIFICATE", der))
      .join("");
  }
  if (present["service-account-key"]) created["service-account-key"] = privateKeyPem(generateKey());
  return created;
}

/** Also accepted, but not used to sign. */
export function publicKeyPem(privateKey: string): string {
  return publicKeyOf(readPrivateKey(privateKey, "service-account-key"))
    .export({ type: "spki", format: "pem" })
    .toString();
}

const pemOf = ({ raw }: X509Certificate): string => pemEncode("CERTIFICATE", raw);
