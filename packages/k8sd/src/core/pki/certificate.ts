import { createHash, type KeyObject, randomBytes, type X509Certificate } from "node:crypto";
import {
  type Asn1,
  asn1True,
  bitString,
  bitsOf,
  context,
  fromDer,
  octetString,
  octetsOf,
  oid,
  sequence,
  sequenceParts,
  time,
  toDer,
  unsignedInteger,
} from "./asn1.ts";
import { signatureAlgorithm, signWith, spkiOf } from "./keys.ts";
import { backdateMs, expiryOf } from "./lifetimes.ts";
import { distinguishedName, generalNames, type Subject, type SubjectAltNames } from "./name-encoding.ts";
import { pemEncode } from "./pem.ts";
import { extensionOid, findExtension, tbsFields } from "./x509.ts";

export type Usage = "server" | "client";

export interface Authority {
  readonly certificate: X509Certificate;
  readonly privateKey: KeyObject;
}

export interface CertificateTemplate {
  readonly subject: Subject;
  readonly publicKey: KeyObject;
  readonly names: SubjectAltNames;
  /** "authority": a CA certificate. */
  readonly usages: readonly Usage[] | "authority";
  readonly lifetimeMs: number;
  readonly now: Date;
}

/** No clock is outside. The end is the one that RFC 5280 (4.1.2.5) gives to certificates without an end. */
const always: Validity = { from: new Date(0), until: new Date("9999-12-31T23:59:59Z") };

interface Validity {
  readonly from: Date;
  readonly until: Date;
}

export const usageOid: Readonly<Record<Usage, string>> = { server: "1.3.6.1.5.5.7.3.1", client: "1.3.6.1.5.5.7.3.2" };

/** An authority, prepared for signing several certificates. */
export interface Issuer {
  readonly name: Asn1;
  readonly privateKey: KeyObject;
  /** The subject key identifier; undefined when the authority has none. */
  readonly keyId: Buffer | undefined;
  readonly validity: Validity;
}

export function issuerOf({ certificate, privateKey }: Authority): Issuer {
  const { subject, extensions } = tbsFields(certificate);
  const keyId = findExtension(extensions, extensionOid.subjectKeyIdentifier);
  return {
    name: subject,
    privateKey,
    keyId: keyId === undefined ? undefined : octetsOf(keyId),
    validity: { from: certificate.validFromDate, until: certificate.validToDate },
  };
}

export function issueCertificate(template: CertificateTemplate, authority: Authority): string {
  return issueFrom(template, issuerOf(authority));
}

export function issueFrom(template: CertificateTemplate, issuer: Issuer): string {
  const { subject, lifetimeMs, now } = template;
  const until = expiryOf(subject.commonName, lifetimeMs, issuer.validity, now);
  return build(template, fromDer(spkiOf(template.publicKey)), { from: startOf(now, until), until }, issuer);
}

/**
 * For an identity that other nodes know by its key or fingerprint. It never has to be renewed, and works while a clock is wrong.
 */
export function certifyKey(
  template: Pick<CertificateTemplate, "subject" | "names" | "usages">,
  privateKey: KeyObject,
): string {
  return signOwn(template, always, privateKey).pem;
}

export function selfSign(template: Omit<CertificateTemplate, "publicKey">, privateKey: KeyObject): string {
  return createAuthority(template, privateKey).pem;
}

/** @returns a self-signed certificate, also prepared for signing others */
export function createAuthority(
  template: Omit<CertificateTemplate, "publicKey">,
  privateKey: KeyObject,
): { readonly pem: string; readonly issuer: Issuer } {
  const until = new Date(template.now.getTime() + template.lifetimeMs);
  return signOwn(template, { from: startOf(template.now, until), until }, privateKey);
}

type Content = Pick<CertificateTemplate, "subject" | "names" | "usages" | "publicKey">;

function signOwn(template: Omit<Content, "publicKey">, validity: Validity, privateKey: KeyObject) {
  const spki = fromDer(spkiOf(privateKey));
  const issuer = { name: distinguishedName(template.subject), privateKey, keyId: keyIdentifier(spki), validity };
  return { pem: build({ ...template, publicKey: privateKey }, spki, validity, issuer), issuer };
}

function startOf(now: Date, until: Date): Date {
  return new Date(now.getTime() - Math.min(backdateMs, until.getTime() - now.getTime()));
}

function build(template: Content, spki: Asn1, { from, until }: Validity, issuer: Issuer): string {
  const algorithm = signatureAlgorithm(issuer.privateKey);
  const tbs = sequence(
    context(0, [unsignedInteger(Buffer.from([2]))]),
    unsignedInteger(serialNumber()),
    algorithm,
    issuer.name,
    sequence(time(from), time(until)),
    distinguishedName(template.subject),
    spki,
    context(3, [sequence(...extensions(template, spki, issuer.keyId))]),
  );
  const signature = signWith(issuer.privateKey, toDer(tbs));
  return pemEncode("CERTIFICATE", toDer(sequence(tbs, algorithm, bitString(signature))));
}

/** 128 bits that start with 01, which makes the number positive and its length constant. */
function serialNumber(): Buffer {
  const bytes = randomBytes(16);
  bytes.writeUInt8(((bytes[0] ?? 0) & 0x7f) | 0x40, 0);
  return bytes;
}

function extensions(template: Content, spki: Asn1, issuerKeyId: Buffer | undefined): Asn1[] {
  const critical = (id: string, value: Asn1): Asn1 => sequence(oid(id), asn1True, octetString(toDer(value)));
  const plain = (id: string, value: Asn1): Asn1 => sequence(oid(id), octetString(toDer(value)));
  const authority = template.usages === "authority";
  const list = [
    critical(extensionOid.basicConstraints, authority ? sequence(asn1True) : sequence()),
    critical(extensionOid.keyUsage, authority ? keyUsage.authority : leafKeyUsage(template.publicKey)),
  ];
  if (template.usages !== "authority")
    list.push(plain(extensionOid.extendedKeyUsage, sequence(...template.usages.map((usage) => oid(usageOid[usage])))));
  list.push(plain(extensionOid.subjectKeyIdentifier, octetString(keyIdentifier(spki))));
  if (issuerKeyId !== undefined)
    list.push(plain(extensionOid.authorityKeyIdentifier, sequence(context(0, issuerKeyId))));
  if (template.names.dns.length + template.names.ip.length > 0)
    list.push(plain(extensionOid.subjectAltName, generalNames(template.names)));
  return list;
}

/** Named bits of RFC 5280 4.2.1.3, first bit first. */
const keyUsage = {
  authority: bitString(Buffer.from([0b1000_0110]), 1), // digitalSignature, keyCertSign, cRLSign
  signature: bitString(Buffer.from([0b1000_0000]), 7), // digitalSignature
  signatureAndEncipherment: bitString(Buffer.from([0b1010_0000]), 5), // and keyEncipherment, only for RSA
};

function leafKeyUsage(key: KeyObject): Asn1 {
  return key.asymmetricKeyType === "rsa" ? keyUsage.signatureAndEncipherment : keyUsage.signature;
}

/** RFC 7093 method 1: the first 160 bits of the SHA-256 of the key's bits. */
function keyIdentifier(spki: Asn1): Buffer {
  const bits = sequenceParts(spki)[1];
  if (bits === undefined) throw new RangeError("the public key has no bits");
  return createHash("sha256").update(bitsOf(bits)).digest().subarray(0, 20);
}
