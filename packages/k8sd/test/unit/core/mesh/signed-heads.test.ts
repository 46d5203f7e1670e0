import { generateKeyPairSync } from "node:crypto";
import { expect, test } from "vitest";
import { meshIdentity, publicKeyOfPeer } from "../../../../src/core/mesh/identity.ts";
import { createAuthority } from "../../../../src/core/mesh/signed-heads.ts";

test("authority accepts only a control plane's signature of the same head in the same cluster", () => {
  const own = meshIdentity(generateKeyPairSync("ed25519").privateKey);
  const key = publicKeyOfPeer(own.peerId);
  const deps = { key: own.key, authorKey: (id: string) => (id === "cp" ? key : undefined) };
  const authority = createAuthority({ self: "cp", clusterId: "one" }, deps);
  const root = new Uint8Array(32);
  const head = authority.sign({ epoch: 1, revision: 2 }, root);
  if (head === undefined) throw new Error("control plane did not sign");
  expect(authority.verify(head)).toBe(true);
  expect(authority.verify({ ...head, revision: 3 })).toBe(false);
  expect(authority.verify({ ...head, root: new Uint8Array(32).fill(1) })).toBe(false);
  expect(authority.verify({ ...head, author: "worker" })).toBe(false);
  expect(createAuthority({ self: "cp", clusterId: "two" }, deps).verify(head)).toBe(false);
  expect(createAuthority({ self: "worker", clusterId: "one" }, deps).sign(head, root)).toBeUndefined();
});
