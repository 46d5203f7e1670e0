import type { ClusterConfig } from "./types.ts";

export const annotation = {
  skipNodeCleanupOnRemove: "k8sd/v1alpha/lifecycle/skip-cleanup-kubernetes-node-on-remove",
  skipStopServicesOnRemove: "k8sd/v1alpha/lifecycle/skip-stop-services-on-remove",
  disableSeparateFeatureUpgrades: "k8sd/v1alpha/lifecycle/disable-separate-feature-upgrades",
  approveRequests: "k8sd/v1alpha1/csrsigning/auto-approve",
  removeDeadNodesAfter: "k8sd/v1alpha/lifecycle/remove-dead-nodes-after",
  bgpPeers: "k8sd/v1alpha1/metallb/bgp-peers",
  advertiseAllPools: "k8sd/v1alpha1/metallb/advertise-all-pools",
  tunnelPort: "k8sd/v1alpha1/cilium/tunnel-port",
  metricsServerRepository: "k8sd/v1alpha1/metrics-server/image-repo",
  metricsServerTag: "k8sd/v1alpha1/metrics-server/image-tag",
} as const;

const no = ["false", "False", "FALSE", "f", "F", "0", "no", "off"];

/** An annotation is enabled when it exists, unless its value means no. The documented values are "true" and "false". */
export function annotationFlag(config: Pick<ClusterConfig, "annotations">, key: string): boolean {
  const value = config.annotations?.[key];
  return value !== undefined && !no.includes(value);
}
