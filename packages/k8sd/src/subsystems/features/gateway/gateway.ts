import type { IGatewayClass } from "@kubernetes-models/gateway-api/gateway.networking.k8s.io/v1/GatewayClass";
import { imageVersion } from "../../../core/components/feature-images.ts";
import type { KubeClient } from "../../../core/kube/kube-client.ts";
import type { Manifest, Observed, Resource } from "../../../core/kube/resources.ts";
import type { Feature, FeatureFacts, Observation } from "../common/feature.ts";
import { rolloutProblem } from "../common/rollout.ts";
import { gatewayClass, needsTraefik, traefikRef } from "../traefik/objects.ts";
import { refuseOlderTypes } from "./older-types.ts";

const api = "gateway.networking.k8s.io/v1";

/** Serves Gateways and the routes of the Gateway API. */
export const gateway: Feature = {
  name: "gateway",
  version: imageVersion("traefik"),
  enabled: (config) => config.gateway.enabled === true,
  refuseCrds: refuseOlderTypes,
  typeDefinitions: ["gateway-api.json"],
  objects: () => [classForGateways],
  observe: observeGateway,
};

const classForGateways: Manifest = {
  apiVersion: api,
  kind: "GatewayClass",
  metadata: { name: gatewayClass },
  spec: { controllerName: "traefik.io/gateway-controller" },
};

const gatewayClasses: Resource<Observed<IGatewayClass>> = {
  api: `/apis/${api}`,
  plural: "gatewayclasses",
  namespaced: false,
};

export async function observeGateway(
  facts: Pick<FeatureFacts, "config" | "hasGateways">,
  kube: Pick<KubeClient, "get" | "list">,
  signal: AbortSignal,
): Promise<Observation> {
  if (!needsTraefik(facts)) return { working: true, message: "enabled" };
  const problem = await rolloutProblem(kube, traefikRef, signal);
  if (problem !== undefined) return { working: false, reason: problem };
  const { status } = await kube.get(gatewayClasses, { name: gatewayClass }, { signal });
  const accepted = status?.conditions?.find(({ type }) => type === "Accepted");
  if (accepted?.status === "True") return { working: true, message: "enabled" };
  const why = accepted?.message ?? "Traefik has not seen it yet";
  return { working: false, reason: `the GatewayClass ${gatewayClass} is not accepted: ${why}` };
}
