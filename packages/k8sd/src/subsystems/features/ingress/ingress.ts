import { isKind } from "@k8sd/lib/app-error.ts";
import { imageVersion } from "../../../core/components/feature-images.ts";
import type { KubeClient } from "../../../core/kube/kube-client.ts";
import { type Manifest, secrets } from "../../../core/kube/resources.ts";
import type { Feature, FeatureFacts, Observation } from "../common/feature.ts";
import { rolloutProblem } from "../common/rollout.ts";
import { ingressClass, traefikRef } from "../traefik/objects.ts";

/** Serves Ingresses: HTTP and HTTPS from outside, by host name and path. */
export const ingress: Feature = {
  name: "ingress",
  version: imageVersion("traefik"),
  enabled: (config) => config.ingress.enabled === true,
  objects: () => [classForIngresses],
  observe: observeIngress,
};

/** Not the default one, which would take new Ingresses from another controller. */
const classForIngresses: Manifest = {
  apiVersion: "networking.k8s.io/v1",
  kind: "IngressClass",
  metadata: { name: ingressClass },
  spec: { controller: "traefik.io/ingress-controller" },
};

export async function observeIngress(
  { config }: Pick<FeatureFacts, "config">,
  kube: Pick<KubeClient, "get" | "list">,
  signal: AbortSignal,
): Promise<Observation> {
  const problem = await rolloutProblem(kube, traefikRef, signal);
  if (problem !== undefined) return { working: false, reason: problem };
  const name = config.ingress["default-tls-secret"];
  if (!name) return { working: true, message: "enabled" };
  const { namespace } = traefikRef;
  const exists = await kube.get(secrets, { namespace, name }, { signal }).then(
    () => true,
    (error: unknown) => {
      if (isKind(error, "not-found")) return false;
      throw error;
    },
  );
  if (exists) return { working: true, message: "enabled" };
  const reason = `there is no Secret ${namespace}/${name}, so hosts without a certificate of their own have no HTTPS. Create it, or correct ingress.default-tls-secret.`;
  return { working: false, reason };
}
