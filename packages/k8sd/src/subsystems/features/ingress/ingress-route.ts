import type { IngressRoute } from "../../../core/kube/custom-resources.ts";
import type { Manifest } from "../../../core/kube/resources.ts";
import { ingressClass, traefikRef } from "../traefik/names.ts";
import type { Classes } from "./classes.ts";

type Route = IngressRoute["spec"]["routes"][number];

/** Traefik's rules and Kubernetes' expressions read the strings of JSON. */
export const quoted = (text: string): string => JSON.stringify(text);

/** The rest of a route whose middleware responds itself. */
export function nowhere(middleware: string): Pick<Route, "middlewares" | "services"> {
  return { middlewares: [{ name: middleware }], services: [{ kind: "TraefikService", name: "noop@internal" }] };
}

type Scope = Pick<Classes, "allIngressClasses">;

/** Traefik serves the routes with k8sd's class or those without a class, never both. */
export function classField({ allIngressClasses }: Scope): { readonly ingressClassName?: string } {
  return allIngressClasses ? {} : { ingressClassName: ingressClass };
}

export function ingressRoute(name: string, entryPoints: string[], routes: Route[], scope: Scope): Manifest {
  return {
    apiVersion: "traefik.io/v1alpha1",
    kind: "IngressRoute",
    metadata: { namespace: traefikRef.namespace, name },
    spec: { ...classField(scope), entryPoints, routes },
  };
}
