import { AppError } from "@k8sd/lib/app-error.ts";
import { describe, expect, test } from "vitest";
import { checkSupplied } from "../../../../src/core/pki/check.ts";
import { completePki } from "../../../../src/core/pki/create-missing-certificates.ts";
import { generateKey } from "../../../../src/core/pki/keys.ts";
import type { SuppliedPki } from "../../../../src/core/pki/supplied.ts";
import { aNode, anAuthority, cluster, leaf, options } from "./support.ts";

function messageOf(run: () => unknown): string {
  try {
    run();
  } catch (error) {
    if (error instanceof AppError) return error.message;
    throw error;
  }
  return "";
}

describe("check of supplied certificates", () => {
  const stranger = leaf({ authority: "client-ca" });
  const cases: readonly (readonly [string, SuppliedPki, string])[] = [
    ["a key without its certificate", { "ca-key": cluster["ca-key"] }, "without a certificate"],
    ["an external authority alone", { "ca-crt": cluster["ca-crt"] }, "using an external kubernetes CA"],
    ["an authority that is about to expire", anAuthority(generateKey(), 60_000), "less than 10 minutes from now"],
    ["an invalid service-account key", { "service-account-key": "x" }, "service-account-key"],
    [
      "a certificate whose authority is yet to be created",
      { "apiserver-crt": stranger.certificate, "apiserver-key": stranger.key },
      "not signed by ca-crt",
    ],
  ];

  test.each(cases)("rejects %s with the error of completePki", (_what, supplied, text) => {
    const refusal = messageOf(() => checkSupplied(supplied, aNode(), options()));
    expect(refusal).toContain(text);
    expect(messageOf(() => completePki(supplied, aNode(), options()))).toBe(refusal);
  });

  test("rejects names that are not valid in certificates", () => {
    const node = aNode({ extraSans: ["not a name"] });
    expect(messageOf(() => checkSupplied({}, node, options()))).toContain("extra-sans");
  });

  test("rejects a joining node without its cluster's authorities", () => {
    const refusal = messageOf(() => checkSupplied({}, aNode(), options({ createAuthorities: false })));
    expect(refusal).toContain("kubernetes CA not specified");
  });

  test("separates supplied certificates from those to be created", () => {
    const checked = checkSupplied(
      { ...cluster, "front-proxy-ca-crt": "", "front-proxy-ca-key": "" },
      aNode(),
      options(),
    );
    const missing = checked.authorities.filter(({ given }) => given === undefined).map(({ row }) => row.name);
    expect(missing).toEqual(["front-proxy-ca"]);
    const given = checked.pairs.filter((pair) => "given" in pair).map(({ row }) => row.name);
    expect(given).toEqual(["apiserver-kubelet-client", "etcd-apiserver-client", "cluster"]);
    expect(checked.serviceAccountKey).toBe(cluster["service-account-key"]);
  });
});
