import { createHash, type KeyObject } from "node:crypto";
import { meshKey, publicBytesOf } from "./peer-id.ts";

/** The prime of Curve25519. */
const prime = 2n ** 255n - 19n;

/**
 * The node's key for WireGuard, in base64. It is the mesh key in the form for key exchange (RFC 7748), so that every node knows the
 * public keys of the others from their peer IDs, which the ledger protects.
 */
export function wireguardPrivateKey(nodeKey: KeyObject): string {
  const secret = createHash("sha512").update(meshKey(nodeKey).seed).digest().subarray(0, 32);
  secret.writeUInt8(secret.readUInt8(0) & 0xf8, 0);
  secret.writeUInt8((secret.readUInt8(31) & 0x7f) | 0x40, 31);
  return secret.toString("base64");
}

/** The public key of a node for WireGuard, in base64; undefined if the peer ID contains no key. */
export function wireguardPublicKey(peerId: string): string | undefined {
  const bytes = publicBytesOf(peerId);
  if (bytes === undefined) return undefined;
  // A point of the Edwards curve is stored as y, whose highest bit is the sign of x. On Curve25519 it has u = (1 + y) / (1 - y).
  const y = BigInt(`0x${Buffer.from(bytes).reverse().toString("hex")}`) & (2n ** 255n - 1n);
  const u = ((1n + y) * power(prime + 1n - y, prime - 2n)) % prime;
  return Buffer.from(u.toString(16).padStart(64, "0"), "hex").reverse().toString("base64");
}

function power(base: bigint, exponent: bigint): bigint {
  let [result, factor] = [1n, base % prime];
  for (let rest = exponent; rest > 0n; rest >>= 1n) {
    if ((rest & 1n) === 1n) result = (result * factor) % prime;
    factor = (factor * factor) % prime;
  }
  return result;
}
