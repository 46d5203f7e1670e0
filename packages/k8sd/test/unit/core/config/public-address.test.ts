import { expect, test } from "vitest";
import { readPublicAddress } from "../../../../src/core/config/public-address.ts";

test.each([
  ["", undefined],
  ["203.0.113.7", "203.0.113.7"],
  ["[2001:DB8:0::7]", "2001:db8::7"],
  ["K8s.Example.com.", "k8s.example.com"],
])("the public address %j is stored as %j", (text, stored) => {
  expect(readPublicAddress(text)).toBe(stored);
});

test.each([
  ...["203.0.113.7:6443", "https://k8s.example.com", "203.0.113.0/24", "*.example.com", "203.0.113.300"],
  ...["localhost", "127.0.0.1", "::1", "0.0.0.0", "fe80::1", "224.0.0.1", "2130706433", "0x7f000001"],
  `${"a.".repeat(124)}com`,
])("%j is no public address", (text) => {
  expect(() => readPublicAddress(text)).toThrow("as the public address");
});
