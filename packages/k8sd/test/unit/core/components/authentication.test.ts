import { rootCertificates } from "node:tls";
import { describe, expect, test } from "vitest";
import { parse } from "yaml";
import { authenticationArguments, authenticationConfig } from "../../../../src/core/components/authentication.ts";
import { applyDefaults } from "../../../../src/core/config/defaults.ts";
import { type ClusterConfig, emptyClusterConfig } from "../../../../src/core/config/types.ts";
import { aNode, paths } from "./support.ts";

/** Reads the file as Kubernetes does. */
function authenticatorOf(keys: ClusterConfig["oidc"]) {
  const given = { issuer: "https://id.example", "client-id": "k8s", ...keys };
  const { oidc } = applyDefaults({ ...emptyClusterConfig(), oidc: given });
  return parse(authenticationConfig(aNode({ oidc })).content, { version: "1.1" }).jwt[0];
}

describe("authenticationConfig", () => {
  test("has no authenticator without a provider", () => {
    expect(parse(authenticationConfig(aNode()).content).jwt).toEqual([]);
  });

  test("prefixes names and groups by default", () => {
    const { issuer, claimMappings } = authenticatorOf({});
    expect(issuer).toEqual({ url: "https://id.example", audiences: ["k8s"] });
    expect(claimMappings).toEqual({
      username: { claim: "sub", prefix: "oidc:" },
      groups: { claim: "groups", prefix: "oidc:" },
    });
  });

  test("omits a prefix of '-', and the groups without their claim", () => {
    const { claimMappings } = authenticatorOf({ "username-prefix": "-", "groups-claim": "" });
    expect(claimMappings).toEqual({ username: { claim: "sub", prefix: "" } });
  });

  test("writes each certificate of the CA on lines of its own", () => {
    const [one, other] = rootCertificates.map((pem) => pem.trim());
    const { certificateAuthority } = authenticatorOf({ ca: `# Root ${one}${other}%` }).issuer;
    const block = "-----BEGIN CERTIFICATE-----\n[^-]+\n-----END CERTIFICATE-----\n";
    expect(certificateAuthority).toMatch(new RegExp(`^(${block}){2}$`));
    expect(certificateAuthority.replace(/\s/g, "")).toBe(`${one}${other}`.replace(/\s/g, ""));
  });

  test("keeps values as text that YAML 1.1 would read as booleans or numbers", () => {
    const authenticator = authenticatorOf({ "client-id": "0123_456", "required-claims": ["staff=yes", "dn=o=a"] });
    expect(authenticator.issuer.audiences).toEqual(["0123_456"]);
    expect(authenticator.claimValidationRules).toEqual([
      { claim: "staff", requiredValue: "yes" },
      { claim: "dn", requiredValue: "o=a" },
    ]);
  });
});

describe("authenticationArguments", () => {
  test.each([
    [{ "--oidc-issuer-url": "https://id.example" }, "--authentication-config", undefined],
    [{ "--oidc-issuer-url": null }, "--authentication-config", paths.authenticationConfig],
    [{ "--authentication-token-webhook-config-file": "/mine" }, "--authentication-token-webhook-cache-ttl", undefined],
  ])("with the user's %j, %s is %s", (theirs, name, value) => {
    expect(authenticationArguments(aNode({ extraArgs: { "kube-apiserver": theirs } }))[name]).toBe(value);
  });
});
