import { createPublicKey, type KeyObject } from "node:crypto";
import { privateKeyFromRaw } from "@libp2p/crypto/keys";
import type { PrivateKey } from "@libp2p/interface";
import { peerIdFromString } from "@libp2p/peer-id";
import { meshKey } from "./peer-id.ts";

/** A node's identity in libp2p. */
export interface MeshIdentity {
  /** Contains the public key. */
  readonly peerId: string;
  /** Ed25519, for our own signatures. */
  readonly key: KeyObject;
  readonly privateKey: PrivateKey;
}

export function meshIdentity(nodeKey: KeyObject | string): MeshIdentity {
  const { peerId, key, seed, publicBytes } = meshKey(nodeKey);
  return { peerId, key, privateKey: privateKeyFromRaw(Buffer.concat([seed, publicBytes])) };
}

/** Returns the public key in a peer ID, or undefined if it is not a valid ID with an Ed25519 key. */
export function publicKeyOfPeer(peerId: string): KeyObject | undefined {
  try {
    const { publicKey } = peerIdFromString(peerId);
    if (publicKey?.type !== "Ed25519") return undefined;
    const x = Buffer.from(publicKey.raw).toString("base64url");
    return createPublicKey({ key: { kty: "OKP", crv: "Ed25519", x }, format: "jwk" });
  } catch {
    // The text is not base58, or contains no key.
    return undefined;
  }
}
