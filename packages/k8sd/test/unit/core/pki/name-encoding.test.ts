import { describe, expect, test } from "vitest";
import { fromDer, oid, oidOf, time, toDer } from "../../../../src/core/pki/asn1.ts";
import { readFacts } from "../../../../src/core/pki/certificate-facts.ts";
import { constantTimeEqual, fingerprint } from "../../../../src/core/pki/fingerprint.ts";
import { backdateMs, renewalTime } from "../../../../src/core/pki/lifetimes.ts";
import { readSans } from "../../../../src/core/pki/name-encoding.ts";
import { aNode, bootstrap, cluster } from "./support.ts";

describe("readSans", () => {
  test("separates names from addresses, in lower case and without duplicates", () => {
    expect(
      readSans(["API.example.com", "10.0.0.1", "api.example.com", "FD00::0:1", "*.example.com"], "extra-sans"),
    ).toEqual({
      dns: ["api.example.com", "*.example.com"],
      ip: ["10.0.0.1", "fd00::1"],
    });
  });

  test.each(["https://x", "a b", "[::1]", "10.0.0.0/8", "x:6443", "", "-x", "ä.example", `${"a".repeat(64)}.example`])(
    "rejects %j",
    (value) => {
      expect(() => readSans([value], "extra-sans")).toThrow(/cannot use extra-sans/);
    },
  );
});

test("time encodes dates until 2049 as UTCTime and later ones as GeneralizedTime", () => {
  expect(
    toDer(time(new Date("2049-12-31T23:59:59.999Z")))
      .subarray(2)
      .toString(),
  ).toBe("491231235959Z");
  expect(
    toDer(time(new Date("2050-01-01T00:00:00Z")))
      .subarray(2)
      .toString(),
  ).toBe("20500101000000Z");
});

test.each(["2.5.29.17", "1.2.840.113549.1.9.14", "1.3.101.112", "2.999.1"])(
  "oidOf reads back the object identifier %s",
  (dotted) => {
    expect(oidOf(fromDer(toDer(oid(dotted))))).toBe(dotted);
  },
);

describe("readFacts", () => {
  test("reads the names, the issuer and the dates of a certificate", () => {
    const facts = readFacts(bootstrap.pairs.kubelet?.certificate ?? "", "kubelet-crt");
    expect(facts).toMatchObject({
      commonName: "system:node:n1",
      issuerCommonName: "kubernetes-ca",
      isAuthority: false,
      fingerprint: fingerprint(bootstrap.pairs.kubelet?.certificate ?? ""),
    });
    expect(facts.dns).toContain(aNode().nodeName);
    const half = renewalTime(facts).getTime();
    const issued = facts.notBefore.getTime() + backdateMs;
    expect(half - issued).toBe(facts.notAfter.getTime() - half);
    expect(renewalTime(facts, 1).getTime()).toBe(issued + 0.4 * (facts.notAfter.getTime() - issued));
    expect(readFacts(cluster["ca-crt"] ?? "", "ca-crt")).toMatchObject({
      isAuthority: true,
      commonName: "kubernetes-ca",
    });
  });
});

test("constantTimeEqual compares secrets of different lengths", () => {
  expect(constantTimeEqual("abc", "abc")).toBe(true);
  expect(constantTimeEqual("abc", "abcd")).toBe(false);
  expect(constantTimeEqual("", "x")).toBe(false);
});
