import type { ResolvedClusterConfig } from "../../../core/config/types.ts";
import type { Ingress, Manifest } from "../../../core/kube/resources.ts";
import { nginxProviderClass, traefikRef } from "../traefik/names.ts";
import { nginxPrefix, traefikPrefix } from "./annotations.ts";
import { type Classes, classAnnotation } from "./classes.ts";
import { ingressRoute, nowhere, quoted } from "./ingress-route.ts";
import { hostsOf } from "./rules.ts";

const { namespace } = traefikRef;
const name = "ck-https-redirect";

/**
 * Traefik's Middleware responds to GET with 301. Only its provider for ingress-nginx creates one with 308, so this Ingress, which no
 * client asks for, has it create that one.
 */
const template: Manifest = {
  apiVersion: "networking.k8s.io/v1",
  kind: "Ingress",
  metadata: {
    namespace,
    name,
    annotations: { [classAnnotation]: nginxProviderClass, [`${nginxPrefix}force-ssl-redirect`]: "true" },
  },
  spec: {
    rules: [
      {
        host: "redirect.invalid",
        http: { paths: [{ path: "/", pathType: "Exact", backend: { service: { name, port: { number: 80 } } } }] },
      },
    ],
  },
};
const middleware = `${namespace}-${name}-rule-0-path-0-redirect-scheme@kubernetesingressnginx`;

/** Above the length of any rule, which is Traefik's default. */
const priority = 1_000_000;

/** Redirects the hosts under `tls`. The provider for ingress-nginx does that itself for its classes. */
export function redirectObjects(classes: Classes, config: ResolvedClusterConfig): readonly Manifest[] {
  if (!config.ingress["https-redirect"]) return [];
  const served = classes.classified.flatMap(({ ingress, provider }) =>
    provider === "traefik" && !isChallenge(ingress) ? ingress : [],
  );
  const plain = new Set(served.filter((ingress) => choiceOf(ingress) === false).flatMap(hostsOf));
  const hosts = [...new Set(served.flatMap(redirectedHosts))].filter((host) => !plain.has(host)).sort();
  if (hosts.length === 0) return [];
  const match = [
    `(${hosts.map((host) => `Host(${quoted(host)})`).join(" || ")})`,
    // Traefik removes this header unless a trusted proxy has sent it.
    '!HeaderRegexp("X-Forwarded-Proto", "^(https|wss)$")',
    '!PathPrefix("/.well-known/acme-challenge/")',
  ].join(" && ");
  return [template, ingressRoute(name, ["web"], [{ match, priority, ...nowhere(middleware) }], classes)];
}

/** cert-manager's Ingress asks for plain HTTP, but only for a path that is never redirected. */
function isChallenge({ metadata }: Ingress): boolean {
  return metadata?.labels?.["acme.cert-manager.io/http01-solver"] === "true";
}

function redirectedHosts(ingress: Ingress): readonly string[] {
  const covers = (pattern: string, host: string): boolean =>
    pattern === host || pattern === host.replace(/^[^.]+/, "*");
  const hasTls = (host: string): boolean =>
    ingress.spec?.tls?.some(({ hosts }) => hosts?.some((pattern) => covers(pattern, host)) ?? true) === true;
  return hostsOf(ingress).filter((host) => choiceOf(ingress) ?? hasTls(host));
}

/** What the annotations of Cilium, ingress-nginx or Traefik ask for, if anything. */
function choiceOf({ metadata: { annotations = {} } = {} }: Ingress): boolean | undefined {
  const cilium = annotations["ingress.cilium.io/force-https"];
  if (cilium !== undefined) return cilium === "enabled" || cilium === "true";
  if (annotations[`${nginxPrefix}force-ssl-redirect`] === "true") return true;
  if (annotations[`${nginxPrefix}ssl-redirect`] === "false") return false;
  return annotations[`${traefikPrefix}router.entrypoints`]?.trim() === "web" ? false : undefined;
}
