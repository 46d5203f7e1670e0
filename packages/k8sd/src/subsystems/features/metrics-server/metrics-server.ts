import { isKind } from "@k8sd/lib/app-error.ts";
import { imageVersion } from "../../../core/components/feature-images.ts";
import type { KubeClient } from "../../../core/kube/kube-client.ts";
import { apiServices, type KubeObject, type Resource } from "../../../core/kube/resources.ts";
import type { Feature, Observation } from "../common/feature.ts";
import { rolloutProblem } from "../common/rollout.ts";
import { metricsApi, metricsServerObjects, server } from "./objects.ts";

const nodeMetrics: Resource<KubeObject> = { api: "/apis/metrics.k8s.io/v1beta1", plural: "nodes", namespaced: false };

/** Serves the processor and memory use of nodes and Pods to `kubectl top` and autoscalers. */
export const metricsServer: Feature = {
  name: "metrics-server",
  version: imageVersion("metrics-server"),
  enabled: (config) => config["metrics-server"].enabled === true,
  objects: metricsServerObjects,
  observe: async (_facts, kube, signal) => observeMetrics(kube, signal),
};

/** Asks for metrics as `kubectl top node` does, through the API server. */
export async function observeMetrics(
  kube: Pick<KubeClient, "get" | "list">,
  signal: AbortSignal,
): Promise<Observation> {
  const problem = await rolloutProblem(kube, server, signal);
  if (problem !== undefined) return { working: false, reason: problem };
  try {
    const { status } = await kube.get(apiServices, { name: metricsApi }, { signal });
    const available = status?.conditions?.find(({ type }) => type === "Available");
    if (available?.status !== "True") {
      return { working: false, reason: `its API is not available yet: ${available?.message ?? "it was just added"}` };
    }
    const { items } = await kube.list(nodeMetrics, { signal });
    if (items.length > 0) return { working: true, message: "enabled" };
  } catch (error) {
    if (!isKind(error, "not-found") && !isKind(error, "unavailable")) throw error;
  }
  return { working: false, reason: "it has no metrics yet, which takes up to a minute after its start" };
}
