import type { KubeObject, ObjectMeta } from "../../../core/kube/resources.ts";

export const traefikRef = { kind: "DaemonSet", namespace: "kube-system", name: "ck-traefik" } as const;

/** Clients of Canonical Kubernetes read the address and the node ports of its ingress from this Service. */
export const trafficService = { namespace: "kube-system", name: "cilium-ingress" } as const satisfies ObjectMeta;

/** Manifests for Canonical Kubernetes name these classes. */
export const ingressClass = "cilium";
export const gatewayClass = "ck-gateway";

export const controllers = {
  traefik: "traefik.io/ingress-controller",
  /** Not the name of ingress-nginx's controller, so that the two never serve the same class. */
  nginx: "k8sd.io/ingress-nginx",
  gateway: "traefik.io/gateway-controller",
} as const;

/** Gives an Ingress without a class to Traefik's provider for ingress-nginx, as the value of `kubernetes.io/ingress.class`. */
export const nginxProviderClass = "ck-nginx";

/** Traefik's own Ingress provider skips Ingresses with this label. */
export const withheldLabel = "k8sd.io/not-served";

/** True for a class of a Traefik that users have installed from its chart. It names the same controller as k8sd's classes. */
export function isOfOtherTraefik({ metadata }: KubeObject): boolean {
  return metadata?.labels?.["app.kubernetes.io/name"] === "traefik";
}
