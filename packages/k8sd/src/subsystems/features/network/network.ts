import { isEncrypted } from "../../../core/config/encryption.ts";
import type { ClusterConfig } from "../../../core/config/types.ts";
import type { Manifest } from "../../../core/kube/resources.ts";
import type { Feature } from "../common/feature.ts";

const name = "k8sd:network-policies";
const api = "rbac.authorization.k8s.io";

/** Every node enforces the NetworkPolicies of its own Pods, and reads them as the user of kube-proxy. */
const rights: readonly Manifest[] = [
  {
    apiVersion: `${api}/v1`,
    kind: "ClusterRole",
    metadata: { name },
    rules: [
      { apiGroups: [""], resources: ["namespaces", "pods"], verbs: ["list", "watch"] },
      { apiGroups: ["networking.k8s.io"], resources: ["networkpolicies"], verbs: ["list", "watch"] },
    ],
  },
  {
    apiVersion: `${api}/v1`,
    kind: "ClusterRoleBinding",
    metadata: { name },
    roleRef: { apiGroup: api, kind: "ClusterRole", name },
    subjects: [{ apiGroup: api, kind: "User", name: "system:kube-proxy" }],
  },
];

export function networkMessage(config: Pick<ClusterConfig, "network">): string {
  return isEncrypted(config) ? "enabled, encrypted with WireGuard" : "enabled";
}

/** The built-in network. Its programs run on the nodes, so only their rights are objects of the cluster. */
export const network: Feature = {
  name: "network",
  version: "built-in",
  enabled: (config) => config.network.enabled === true,
  objects: () => rights,
  observe: async ({ config }) => ({ working: true, message: networkMessage(config) }),
};
