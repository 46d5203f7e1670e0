import { createPrivateKey, hkdfSync, type KeyObject } from "node:crypto";
import { AppError } from "@k8sd/lib/app-error.ts";

/** A node's key in the mesh. This file does not load libp2p, so that a node can cheaply find out its peer ID. */
export interface MeshKey {
  readonly peerId: string;
  /** Ed25519. */
  readonly key: KeyObject;
  readonly seed: Buffer;
  readonly publicBytes: Buffer;
}

/** The PKCS #8 encoding of an Ed25519 key is this prefix and the 32 bytes of the key (RFC 8410). */
const ed25519Prefix = Buffer.from("302e020100300506032b657004220420", "hex");
/** The peer ID of an Ed25519 key is this prefix and the public key: identity hash, 36 bytes of protobuf, key type, 32 bytes. */
const peerIdPrefix = Buffer.from("002408011220", "hex");

/**
 * Derives the mesh key from the node's key, so that a node has to store only one key. An Ed25519 key is used directly. From
 * other keys HKDF derives an Ed25519 key, because libp2p has no peer IDs for P-256.
 */
export function meshKey(nodeKey: KeyObject | string): MeshKey {
  const own = typeof nodeKey === "string" ? createPrivateKey(nodeKey) : nodeKey;
  const secret = own.export({ format: "jwk" }).d;
  if (own.type !== "private" || typeof secret !== "string")
    throw new AppError("invalid", "cannot derive the mesh identity: it needs a private key");
  const bytes = Buffer.from(secret, "base64url");
  const seed =
    own.asymmetricKeyType === "ed25519"
      ? bytes
      : Buffer.from(hkdfSync("sha256", bytes, Buffer.alloc(0), "k8sd mesh identity 1", 32));
  const key = createPrivateKey({ key: Buffer.concat([ed25519Prefix, seed]), format: "der", type: "pkcs8" });
  const publicBytes = Buffer.from(key.export({ format: "jwk" }).x ?? "", "base64url");
  return { peerId: base58(Buffer.concat([peerIdPrefix, publicBytes])), key, seed, publicBytes };
}

const alphabet = "123456789ABCDEFGHJKLMNPQRSTUVWXYZabcdefghijkmnopqrstuvwxyz";

function base58(bytes: Buffer): string {
  let rest = BigInt(`0x${bytes.toString("hex")}`);
  let text = "";
  for (; rest > 0n; rest /= 58n) text = `${alphabet[Number(rest % 58n)]}${text}`;
  const zeros = bytes.findIndex((byte) => byte !== 0);
  return "1".repeat(zeros) + text;
}

/** The public key in a peer ID, or undefined if it is not the ID of an Ed25519 key. */
export function publicBytesOf(peerId: string): Buffer | undefined {
  const digits = [...peerId].map((character) => alphabet.indexOf(character));
  if (digits.includes(-1)) return undefined;
  const value = digits.reduce((sum, digit) => sum * 58n + BigInt(digit), 0n);
  const size = peerIdPrefix.length + 32;
  const bytes = Buffer.from(value.toString(16).padStart(2 * size, "0"), "hex");
  const isKey = bytes.length === size && bytes.subarray(0, peerIdPrefix.length).equals(peerIdPrefix);
  return isKey ? bytes.subarray(peerIdPrefix.length) : undefined;
}
