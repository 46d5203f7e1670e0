import type { TextFileSpec } from "@k8sd/lib/write-file.ts";
import { stringify } from "yaml";
import { normalizeCaBundle } from "../pki/ca-bundle.ts";
import type { ExtraArguments } from "./arguments.ts";
import type { NodeSpec, OidcSpec } from "./component.ts";

export const serviceAccountIssuer = "https://kubernetes.default.svc";
export const issuerArgument = "--service-account-issuer";

/**
 * True when the user's arguments give service accounts this issuer. kube-apiserver does not start with a provider of that name.
 * Several lines of the argument file arrive separated by commas.
 */
export function issuesServiceAccounts(issuer: string, args: ExtraArguments = {}): boolean {
  return issuer !== "" && `,${args[issuerArgument] ?? ""},`.includes(`,${issuer},`);
}

/** kube-apiserver's authentication configuration. It also exists without a provider, so that adding one needs no restart. */
export function authenticationConfig({ paths, oidc, extraArgs }: NodeSpec): TextFileSpec {
  // The validation of the cluster's configuration does not see the arguments of single nodes.
  const isUsable = oidc !== undefined && !issuesServiceAccounts(oidc.issuer, extraArgs["kube-apiserver"]);
  const config = {
    apiVersion: "apiserver.config.k8s.io/v1",
    kind: "AuthenticationConfiguration",
    jwt: isUsable ? [authenticator(oidc)] : [],
  };
  // Kubernetes reads YAML 1.1, in which values such as `yes` need quotes.
  return {
    path: paths.authenticationConfig,
    content: stringify(config, { version: "1.1", lineWidth: 0 }),
    mode: 0o600,
  };
}

function authenticator(oidc: OidcSpec): object {
  const mapping = (claim: string, prefix: string): object => ({ claim, prefix: prefix === "-" ? "" : prefix });
  const message = "names that start with system: are reserved for Kubernetes";
  const certificateAuthority = normalizeCaBundle(oidc.ca) || undefined;
  return {
    issuer: { url: oidc.issuer, audiences: [oidc["client-id"]], certificateAuthority },
    claimValidationRules: oidc["required-claims"].map(splitClaim),
    claimMappings: {
      username: mapping(oidc["username-claim"], oidc["username-prefix"]),
      groups: oidc["groups-claim"] === "" ? undefined : mapping(oidc["groups-claim"], oidc["groups-prefix"]),
    },
    // Without prefixes, the provider could otherwise name nodes, service accounts and system:masters.
    userValidationRules: [
      { expression: "!user.username.startsWith('system:')", message },
      { expression: "user.groups.all(group, !group.startsWith('system:'))", message },
    ],
  };
}

/** Splits `CLAIM=VALUE`. The claim is empty for any other text. */
export function splitClaim(text: string): { readonly claim: string; readonly requiredValue: string } {
  const [, claim = "", requiredValue = ""] = /^([^=]+)=(.+)$/s.exec(text) ?? [];
  return { claim, requiredValue };
}

/**
 * kube-apiserver does not start with both a file and `--oidc-` arguments, so a user's own arguments replace the file.
 * `run-service` does the same for a start before k8sd has seen an edit.
 */
export function authenticationArguments({ paths, extraArgs }: NodeSpec): Readonly<Record<string, string | undefined>> {
  const has = (start: string): boolean =>
    Object.entries(extraArgs["kube-apiserver"] ?? {}).some(([name, value]) => name.startsWith(start) && value !== null);
  return {
    "--authentication-config": has("--oidc-") ? undefined : paths.authenticationConfig,
    "--authentication-token-webhook-config-file": paths.authTokenWebhook,
    // The default keeps a revoked token valid for two minutes. kube-apiserver's own cache of ten seconds remains.
    "--authentication-token-webhook-cache-ttl": has("--authentication-token-webhook-config-file") ? undefined : "0s",
  };
}
