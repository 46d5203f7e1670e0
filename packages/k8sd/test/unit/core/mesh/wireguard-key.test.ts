import { createPrivateKey, createPublicKey } from "node:crypto";
import { expect, test } from "vitest";
import { meshKey } from "../../../../src/core/mesh/peer-id.ts";
import { wireguardPrivateKey, wireguardPublicKey } from "../../../../src/core/mesh/wireguard-key.ts";
import { generateKey } from "../../../../src/core/pki/keys.ts";

/** The public key that X25519 computes from a private one. */
function publicOf(privateKey: string): string {
  const prefix = Buffer.from("302e020100300506032b656e04220420", "hex");
  const der = Buffer.concat([prefix, Buffer.from(privateKey, "base64")]);
  const { x = "" } = createPublicKey(createPrivateKey({ key: der, format: "der", type: "pkcs8" })).export({
    format: "jwk",
  });
  return Buffer.from(x, "base64url").toString("base64");
}

test("other nodes compute a node's public key for WireGuard from its peer ID", () => {
  for (let count = 0; count < 20; count += 1) {
    const key = generateKey();
    expect(wireguardPublicKey(meshKey(key).peerId)).toBe(publicOf(wireguardPrivateKey(key)));
  }
});

test.each(["", "12D3KooW", "not base58: 0OIl", "QmYyQSo1c1Ym7orWxLYvCrM2EmxFTANf8wXmmE7DWjhx5N"])(
  "the peer ID %j contains no key",
  (peerId) => {
    expect(wireguardPublicKey(peerId)).toBeUndefined();
  },
);
