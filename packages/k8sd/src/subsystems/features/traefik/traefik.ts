import type { IDaemonSet } from "kubernetes-models/apps/v1";
import { imageVersion } from "../../../core/components/feature-images.ts";
import type { ResolvedClusterConfig } from "../../../core/config/types.ts";
import type { KubeClient } from "../../../core/kube/kube-client.ts";
import type { Observed } from "../../../core/kube/resources.ts";
import { readObject } from "../common/compare-object.ts";
import type { Feature } from "../common/feature.ts";
import { rolloutProblem } from "../common/rollout.ts";
import { gatewayWatches, needsTraefik, readGateways } from "../gateway/read-gateways.ts";
import { classWatches, readClasses } from "../ingress/classes.ts";
import { reportWatch } from "../service-addresses/ports.ts";
import { traefikRef } from "./names.ts";
import { type TraefikFacts, traefikObjects } from "./objects.ts";

/** Serves Ingresses and Gateways, while one of these features is enabled. */
export const traefik: Feature<TraefikFacts> = {
  name: "traefik",
  version: imageVersion("traefik"),
  enabled: ({ ingress, gateway }) => ingress.enabled === true || gateway.enabled === true,
  read: readTraefikFacts,
  watches: ({ config, askedPorts }) => [
    ...(config.ingress.enabled ? classWatches : []),
    ...(config.gateway.enabled ? gatewayWatches : []),
    ...(askedPorts.length === 0 ? [] : [reportWatch]),
  ],
  objects: traefikObjects,
  observe: async ({ isNeeded }, kube, signal) => {
    const reason = isNeeded ? await rolloutProblem(kube, traefikRef, signal) : undefined;
    return reason === undefined ? { working: true, message: "enabled" } : { working: false, reason };
  },
};

async function readTraefikFacts(
  config: ResolvedClusterConfig,
  kube: KubeClient,
  signal: AbortSignal,
): Promise<TraefikFacts> {
  const { allIngressClasses } = await readClasses(config, kube, signal);
  const { gateways, allGatewayClasses, gatewayPorts, askedPorts, hasTcpRoutes } = await readGateways(
    config,
    kube,
    signal,
  );
  const isNeeded = needsTraefik(config, gateways);
  const running: Observed<IDaemonSet> | undefined = isNeeded
    ? await readObject({ apiVersion: "apps/v1", ...traefikRef }, kube, signal)
    : undefined;
  const ports = running?.spec?.template.spec?.containers.flatMap((container) => container.ports ?? []) ?? [];
  const hasHostPorts = ports.some(({ hostPort }) => hostPort !== undefined);
  return {
    config,
    isNeeded,
    hasHostPorts,
    allIngressClasses,
    allGatewayClasses,
    gatewayPorts,
    askedPorts,
    hasTcpRoutes,
  };
}
