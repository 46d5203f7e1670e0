import type { KeyObject } from "node:crypto";
import { readTextOrEmpty } from "@k8sd/lib/read-file.ts";
import { writeFileAtomic } from "@k8sd/lib/write-file.ts";
import { meshKey } from "../mesh/peer-id.ts";
import { certifyKey } from "../pki/certificate.ts";
import { certificateRow } from "../pki/certificate-table.ts";
import { generateKey, keyFingerprint, privateKeyPem, readPrivateKey } from "../pki/keys.ts";
import { altNames, noNames } from "../pki/name-encoding.ts";
import type { PemPair } from "../pki/supplied.ts";

/** The node's key and the identities derived from it. They do not depend on a cluster. */
export interface NodeKey {
  readonly id: string;
  /** SHA-256 of the public key (SPKI, DER), lower-case hex. */
  readonly fingerprint: string;
  /** The node's peer ID in the mesh. */
  readonly meshPeer: string;
  readonly privateKey: KeyObject;
  /** Self-signed certificate for the mesh. */
  meshCertificate(): PemPair;
  /** Self-signed certificate for k8sd's connections to other nodes, with the node's name. */
  certificate(nodeName: string, otherNames?: readonly string[]): PemPair;
}

export function createNodeKey(key: KeyObject): NodeKey {
  const fingerprint = keyFingerprint(key);
  const mesh = meshKey(key);
  return {
    fingerprint,
    id: nodeIdOf(fingerprint),
    meshPeer: mesh.peerId,
    privateKey: key,
    meshCertificate: () => ({
      certificate: certifyKey(
        { subject: { commonName: mesh.peerId }, names: noNames, usages: ["server", "client"] },
        mesh.key,
      ),
      key: privateKeyPem(mesh.key),
    }),
    certificate: (commonName, otherNames = []) => {
      const { usages } = certificateRow("server");
      const template = { subject: { commonName }, names: altNames([commonName, ...otherNames], []), usages };
      return { certificate: certifyKey(template, key), key: privateKeyPem(key) };
    },
  };
}

/** A UUID (version 8, RFC 9562). The ID is derived from the key, so proving the key proves the ID. */
export function nodeIdOf(fingerprint: string): string {
  const bytes = Buffer.from(fingerprint.slice(0, 32), "hex");
  bytes.writeUInt8((bytes.readUInt8(6) & 0x0f) | 0x80, 6);
  bytes.writeUInt8((bytes.readUInt8(8) & 0x3f) | 0x80, 8);
  const hex = bytes.toString("hex");
  return [hex.slice(0, 8), hex.slice(8, 12), hex.slice(12, 16), hex.slice(16, 20), hex.slice(20)].join("-");
}

/** Returns undefined when the file is missing, or a power cut has left no key in it. */
export async function readNodeKey(file: string): Promise<NodeKey | undefined> {
  const text = await readTextOrEmpty(file);
  return text.includes("-----END") ? createNodeKey(readPrivateKey(text, file)) : undefined;
}

/** Reads this node's key, or creates it. The key survives failed joins, so that a repeated join is the same node. */
export async function loadNodeKey(file: string): Promise<NodeKey> {
  const known = await readNodeKey(file);
  if (known !== undefined) return known;
  const key = generateKey();
  await writeFileAtomic({ path: file, content: privateKeyPem(key), mode: 0o600 });
  return createNodeKey(key);
}
