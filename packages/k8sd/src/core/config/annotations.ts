import { nearest } from "@k8sd/api-types";
import { type Problem, problem } from "./problems.ts";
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
} as const;

const no = ["false", "False", "FALSE", "f", "F", "0", "no", "off"];

/** An annotation is enabled when it exists, unless its value means no. The documented values are "true" and "false". */
export function annotationFlag(config: Pick<ClusterConfig, "annotations">, key: string): boolean {
  const value = config.annotations?.[key];
  return value !== undefined && !no.includes(value);
}

/** Annotations that the cluster's features read. */
const featureAnnotations = [
  "k8sd/v1alpha1/cilium/cni-exclusive",
  "k8sd/v1alpha1/cilium/devices",
  "k8sd/v1alpha1/cilium/direct-routing-device",
  "k8sd/v1alpha1/cilium/vlan-bpf-bypass",
  "k8sd/v1alpha1/cilium/sctp/enabled",
  "k8sd/v1alpha1/metrics-server/image-repo",
  "k8sd/v1alpha1/metrics-server/image-tag",
];
const known: readonly string[] = [...Object.values(annotation), ...featureAnnotations];

const withoutVersion = (key: string) => key.replace(/^k8sd\/v1alpha1?\//, "");

/** Warns of misspelt annotations, because unknown ones are accepted and have no effect. */
export function annotationWarnings(annotations: Readonly<Record<string, string>> = {}): readonly Problem[] {
  return Object.keys(annotations)
    .filter((key) => key.startsWith("k8sd/") && !known.includes(key))
    .flatMap((key) => {
      const meant = nearest(withoutVersion(key), known.map(withoutVersion));
      const suggestion = known.find((name) => withoutVersion(name) === meant);
      if (suggestion === undefined) return [];
      const message = `annotations contains ${JSON.stringify(key)}, which has no effect`;
      return [problem("annotations", message, `Did you mean ${JSON.stringify(suggestion)}?`, key)];
    });
}
