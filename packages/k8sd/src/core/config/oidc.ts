import {
  issuerArgument,
  issuesServiceAccounts,
  serviceAccountIssuer,
  splitClaim,
} from "../components/authentication.ts";
import { clusterArguments } from "./arguments.ts";
import { caProblems } from "./ca-problems.ts";
import { type Problem, problem } from "./problems.ts";
import type { ClusterConfig } from "./types.ts";

const q = (text: string): string => JSON.stringify(text);

/** Finds the values that kube-apiserver refuses. It would go on with its old settings, and fail at its next start. */
export function oidcProblems(config: Pick<ClusterConfig, "oidc" | "annotations">): readonly Problem[] {
  const { oidc } = config;
  const { issuer = "", "required-claims": claims = [] } = oidc;
  const missing = (key: "client-id" | "username-claim", remedy: string): Problem =>
    problem(`oidc.${key}`, `oidc.${key} must be set when oidc.issuer is set`, remedy);
  return [
    ...issuerProblems(issuer),
    ...(issuesServiceAccounts(issuer, clusterArguments(config)["kube-apiserver"]) ? [sharedIssuer] : []),
    ...(issuer && !oidc["client-id"] ? [missing("client-id", "Set both in one command.")] : []),
    ...(issuer && oidc["username-claim"] === "" ? [missing("username-claim", "Use sub or email.")] : []),
    ...caProblems("oidc.ca", oidc.ca),
    ...(["username-prefix", "groups-prefix"] as const)
      .filter((key) => oidc[key]?.startsWith("system:"))
      .map((key) =>
        problem(`oidc.${key}`, `oidc.${key} starts with "system:", which Kubernetes reserves`, "Use one like oidc:."),
      ),
    ...claims.flatMap((text, at) => claimProblems(text, claims.slice(0, at))),
  ];
}

const sharedIssuer = problem(
  "oidc.issuer",
  `oidc.issuer is also the ${issuerArgument} of kube-apiserver, which does not start with both`,
  "Give service accounts and the provider different URLs.",
);

/** Stricter than the parsers of Go and JavaScript, which differ in odd URLs. */
const issuerPattern = /^https:\/\/([\w.-]+|\[[\da-fA-F:]+\])(:\d+)?(\/([\w.~:@+=,/-]|%[\da-fA-F]{2})*)?$/;

function issuerProblems(issuer: string): readonly Problem[] {
  const bad = (fault: string, remedy: string): Problem[] => [problem("oidc.issuer", `oidc.issuer ${fault}`, remedy)];
  const remedy = 'Give the "issuer" of the provider\'s document /.well-known/openid-configuration.';
  if (issuer === "") return [];
  // Without the value, which may have a password.
  if (!issuerPattern.test(issuer) || !URL.canParse(issuer)) {
    return bad("is not an HTTPS URL without a password, query or fragment", remedy);
  }
  if (issuer.includes("/.well-known/")) return bad("is the URL of a document of the provider", remedy);
  return issuer === serviceAccountIssuer ? bad("is the issuer of this cluster's service accounts", remedy) : [];
}

function claimProblems(text: string, earlier: readonly string[]): readonly Problem[] {
  const { claim } = splitClaim(text);
  const bad = (fault: string, remedy: string): Problem[] => [
    problem("oidc.required-claims", `oidc.required-claims contains ${q(text)}, which ${fault}`, remedy, text),
  ];
  if (claim === "") return bad("is not CLAIM=VALUE", "Write pairs such as hd=example.com.");
  const isRepeated = earlier.some((other) => splitClaim(other).claim === claim);
  return isRepeated ? bad("repeats a claim", "Name each claim once. Tokens must have all of them.") : [];
}
