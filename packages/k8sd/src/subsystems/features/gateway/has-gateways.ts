import { isKind } from "@k8sd/lib/app-error.ts";
import type { IGateway } from "@kubernetes-models/gateway-api/gateway.networking.k8s.io/v1/Gateway";
import type { KubeClient } from "../../../core/kube/kube-client.ts";
import type { Observed, Resource } from "../../../core/kube/resources.ts";
import { gatewayClass } from "../traefik/objects.ts";

const gateways: Resource<Observed<IGateway>> = {
  api: "/apis/gateway.networking.k8s.io/v1",
  plural: "gateways",
  namespaced: true,
};

/** True when users have a Gateway that this cluster's feature serves. */
export async function hasGateways(kube: Pick<KubeClient, "list">, signal: AbortSignal): Promise<boolean> {
  const { items } = await kube.list(gateways, { signal }).catch((error: unknown) => {
    if (isKind(error, "not-found")) return { items: [] };
    throw error;
  });
  return items.some(({ spec }) => spec?.gatewayClassName === gatewayClass);
}
