import { generateKeyPairSync } from "node:crypto";
import { reserveRequest } from "@k8sd/api-types";
import { peerIdFromPrivateKey } from "@libp2p/peer-id";
import { expect, test } from "vitest";
import { meshIdentity, publicKeyOfPeer } from "../../../../src/core/mesh/identity.ts";
import { meshKey } from "../../../../src/core/mesh/peer-id.ts";

test.each(["P-256", "Ed25519"])("meshKey derives the same peer ID from a %s key as libp2p", (curve) => {
  const { privateKey } =
    curve === "Ed25519" ? generateKeyPairSync("ed25519") : generateKeyPairSync("ec", { namedCurve: curve });
  const { peerId, privateKey: own } = meshIdentity(privateKey);
  expect(peerId).toBe(peerIdFromPrivateKey(own).toString());
  expect(reserveRequest.shape["mesh-peer"].parse(peerId)).toBe(meshKey(privateKey).peerId);
});

test.each(["P-256", "Ed25519"])("meshIdentity returns the same peer ID for a %s key and its PEM", (kind) => {
  const { privateKey } =
    kind === "P-256" ? generateKeyPairSync("ec", { namedCurve: kind }) : generateKeyPairSync("ed25519");
  const identity = meshIdentity(privateKey);
  const pem = privateKey.export({ type: "pkcs8", format: "pem" }).toString();
  expect(meshIdentity(pem).peerId).toBe(identity.peerId);
  expect(publicKeyOfPeer(identity.peerId)?.asymmetricKeyType).toBe("ed25519");
  expect(publicKeyOfPeer("nonsense")).toBeUndefined();
});
