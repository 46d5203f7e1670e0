import { rootCertificates } from "node:tls";
import { describe, expect, test } from "vitest";
import { oidcProblems } from "../../../../src/core/config/oidc.ts";
import type { ClusterConfig } from "../../../../src/core/config/types.ts";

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
