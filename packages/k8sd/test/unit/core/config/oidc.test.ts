import { rootCertificates } from "node:tls";
import { describe, expect, test } from "vitest";
import { mergeClusterConfig } from "../../../../src/core/config/merge.ts";
import { oidcProblems } from "../../../../src/core/config/oidc.ts";
import { type ClusterConfig, emptyClusterConfig } from "../../../../src/core/config/types.ts";

type Keys = ClusterConfig["oidc"];

const [ca = "", other = ""] = rootCertificates;
const problemsOf = (keys: Keys) =>
  oidcProblems({ oidc: { issuer: "https://id.example", "client-id": "k8s", ...keys } });

describe("oidcProblems", () => {
  test.each<Keys>([
    { issuer: "", "client-id": "" },
    { issuer: "https://id.example/application/o/k8s/" },
    { issuer: "https://[fd00::1]:8443/realms/my%20realm" },
    { ca: `# Root\r\n${ca}\n${other}`.replaceAll("\n", "\r\n") },
    { "required-claims": ["hd=example.com", "dn=o=a"], "groups-claim": "" },
  ])("accepts case %#", (keys) => {
    expect(problemsOf(keys)).toEqual([]);
  });

  test.each<Keys>([
    { issuer: "http://id.example" },
    { issuer: "id.example" },
    { issuer: "https://id.example " },
    { issuer: "https://id.example?realm=a" },
    { issuer: "https://id.example/100%" },
    { issuer: "https://ann:secret@id.example" },
    { issuer: "https://id.example/.well-known/openid-configuration" },
    { issuer: "https://kubernetes.default.svc" },
    { "client-id": "" },
    { "username-claim": "" },
    { "groups-prefix": "system:" },
    { ca: "/etc/secret.crt" },
    { ca: `${ca}\n${other.slice(0, 200)}` },
    { "required-claims": ["hd"] },
    { "required-claims": ["hd=a", "hd=b"] },
  ])("names the key of case %#, and no secret", (keys) => {
    const problems = problemsOf(keys);
    expect(problems.map(({ field }) => field)).toEqual([`oidc.${Object.keys(keys)[0]}`]);
    expect(JSON.stringify(problems)).not.toContain("secret");
  });
});

test("the provider cannot be the issuer of service accounts, whichever is set first", () => {
  const empty = emptyClusterConfig();
  const provider = { ...empty, oidc: { issuer: "https://id.example", "client-id": "k8s" } };
  const accounts = (url: string) => ({
    ...empty,
    annotations: { "k8sd/v1alpha/args/kube-apiserver": `--service-account-issuer=${url}` },
  });
  const refusal = "oidc.issuer is also the --service-account-issuer";
  expect(() => mergeClusterConfig(provider, accounts("https://id.example"))).toThrow(refusal);
  expect(() => mergeClusterConfig(accounts("https://id.example"), provider)).toThrow(refusal);
  expect(mergeClusterConfig(accounts("https://id.example/accounts"), provider).oidc).toEqual(provider.oidc);
});
