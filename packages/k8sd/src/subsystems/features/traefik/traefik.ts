import { imageVersion } from "../../../core/components/feature-images.ts";
import type { Feature } from "../common/feature.ts";
import { rolloutProblem } from "../common/rollout.ts";
import { needsTraefik, traefikObjects, traefikRef } from "./objects.ts";

/** Answers for Ingresses and Gateways, while one of these features is enabled. */
export const traefik: Feature = {
  name: "traefik",
  version: imageVersion("traefik"),
  enabled: ({ ingress, gateway }) => ingress.enabled === true || gateway.enabled === true,
  objects: traefikObjects,
  observe: async (facts, kube, signal) => {
    const reason = needsTraefik(facts) ? await rolloutProblem(kube, traefikRef, signal) : undefined;
    return reason === undefined ? { working: true, message: "enabled" } : { working: false, reason };
  },
};
