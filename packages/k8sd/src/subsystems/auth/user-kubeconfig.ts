import { stringify } from "yaml";
import type { OidcSpec } from "../../core/components/component.ts";
import { normalizeCaBundle } from "../../core/pki/ca-bundle.ts";

export interface KubeconfigCluster {
  readonly id: string;
  readonly server: string;
  readonly certificateAuthority: string;
}

const base64 = (text: string): string => Buffer.from(text).toString("base64");

export function tokenKubeconfig(cluster: KubeconfigCluster, user: string, token: string): string {
  return render(cluster, user, { token });
}

/** The standard scopes with which a provider adds these claims. */
const scopeOfClaim: ReadonlyMap<string, string> = new Map([
  ["email", "email"],
  ["name", "profile"],
  ["nickname", "profile"],
  ["preferred_username", "profile"],
]);

/** kubectl runs the plugin kubelogin, which opens the provider's page in a browser. */
export function oidcKubeconfig(cluster: KubeconfigCluster, oidc: OidcSpec): string {
  const scope = scopeOfClaim.get(oidc["username-claim"]);
  const args = [
    "get-token",
    `--oidc-issuer-url=${oidc.issuer}`,
    `--oidc-client-id=${oidc["client-id"]}`,
    ...(scope === undefined ? [] : [`--oidc-extra-scope=${scope}`]),
    ...(oidc.ca === "" ? [] : [`--certificate-authority-data=${base64(normalizeCaBundle(oidc.ca))}`]),
  ];
  const exec = {
    apiVersion: "client.authentication.k8s.io/v1",
    // Its name as a plugin of kubectl. Azure has another program named kubelogin.
    command: "kubectl-oidc_login",
    args,
    interactiveMode: "IfAvailable",
    installHint: "Install kubelogin, for example with 'kubectl krew install oidc-login'.",
  };
  return render(cluster, "oidc", { exec });
}

/** The names differ between users and clusters, so that people can merge their kubeconfigs. */
function render(
  { id, server, certificateAuthority }: KubeconfigCluster,
  username: string,
  credentials: object,
): string {
  const cluster = `k8s-${id.slice(0, 8)}`;
  const user = `${username}@${cluster}`;
  const config = {
    apiVersion: "v1",
    kind: "Config",
    clusters: [{ name: cluster, cluster: { "certificate-authority-data": base64(certificateAuthority), server } }],
    users: [{ name: user, user: credentials }],
    contexts: [{ name: user, context: { cluster, user } }],
    "current-context": user,
  };
  return stringify(config, { lineWidth: 0 });
}
