import type { ResolvedClusterConfig } from "../../../core/config/types.ts";
import type { Manifest } from "../../../core/kube/resources.ts";
import { traefikRef, trafficService } from "../traefik/names.ts";
import { hasAccessControl, isPassthrough, unreadAnnotations } from "./annotations.ts";
import type { Classes, ClassifiedIngress } from "./classes.ts";
import { classField, ingressRoute, nowhere, quoted } from "./ingress-route.ts";
import { hostsOf, type Rule, rulesOf } from "./rules.ts";

export const guardName = "ck-not-served";

const metadata = { namespace: traefikRef.namespace, name: guardName };
const apiVersion = "traefik.io/v1alpha1";
const nobody = { ipAllowList: { sourceRange: ["0.0.0.0/32"] } };

/** True for an Ingress whose access control Traefik cannot enforce. */
export function isWithheld({ ingress, provider }: ClassifiedIngress, config: ResolvedClusterConfig): boolean {
  if (provider === undefined || !config.ingress.compatibility) return false;
  return unreadAnnotations(ingress, provider, config).guards.length > 0;
}

/**
 * Routes that respond 403, because another Ingress of the same host may lead to the same backend without a password. They come
 * just before the routes of a withheld Ingress. They come just after those of any other Ingress with access control, which Traefik
 * drops when a Secret or a Middleware is missing.
 */
export function guardObjects(classes: Classes, config: ResolvedClusterConfig): readonly Manifest[] {
  const served = classes.classified.filter(({ provider }) => provider !== undefined);
  const guardsOf = (each: ClassifiedIngress): readonly Rule[] => {
    const offset = isWithheld(each, config) ? 1 : hasAccessControl(each.ingress) && hasUsualRoutes(each) ? -1 : 0;
    return offset === 0
      ? []
      : rulesOf(each, served).map(({ match, priority }) => ({ match, priority: priority + offset }));
  };
  const routes = served.flatMap(guardsOf).map((rule) => ({ ...rule, ...nowhere(guardName) }));
  if (routes.length === 0) return [];
  const tunnels = served.filter(
    (each) => each.provider === "nginx" && isPassthrough(each.ingress) && isWithheld(each, config),
  );
  return [
    { apiVersion, kind: "Middleware", metadata, spec: nobody },
    ingressRoute(guardName, ["web", "websecure"], routes, classes),
    ...closeTunnels(
      tunnels.flatMap(({ ingress }) => hostsOf(ingress)),
      classes,
    ),
  ];
}

/** With these annotations, a guard would win against the Ingress's own routes, or conflict with their TLS options. */
function hasUsualRoutes({ ingress }: ClassifiedIngress): boolean {
  const unusual = /\/(router\.(priority|pathmatcher|rulesyntax|tls\.options)|auth-tls-secret|canary)$/;
  return !Object.keys(ingress.metadata?.annotations ?? {}).some((key) => unusual.test(key));
}

/** Traefik passes the TLS connections of these hosts on before it looks at any HTTP route. */
function closeTunnels(hosts: readonly string[], classes: Classes): readonly Manifest[] {
  if (hosts.length === 0) return [];
  const routes = hosts.map((host) => {
    const match = `HostSNI(${quoted(host)})`;
    const services = [{ name: trafficService.name, port: 443 }];
    return { match, priority: match.length + 1, middlewares: [{ name: guardName }], services };
  });
  const spec = { ...classField(classes), entryPoints: ["websecure"], routes, tls: { passthrough: true } };
  return [
    { apiVersion, kind: "MiddlewareTCP", metadata, spec: nobody },
    { apiVersion, kind: "IngressRouteTCP", metadata, spec },
  ];
}
