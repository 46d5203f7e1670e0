import type { ClusterStatus, FeatureName, FeatureStatus } from "@k8sd/api-types";

const shown = [
  "network",
  "dns",
  "ingress",
  "gateway",
  "load-balancer",
  "local-storage",
  "metrics-server",
] as const satisfies readonly FeatureName[];

/** The features of a cluster, in the dashboard's order. */
export function featuresOf(status: ClusterStatus): readonly (FeatureStatus & { readonly name: FeatureName })[] {
  return shown.map((name) => ({ ...status[name], name }));
}
