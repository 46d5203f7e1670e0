import { featureImages } from "../../../core/components/feature-images.ts";
import type { Manifest, PolicyRule } from "../../../core/kube/resources.ts";
import { systemTolerations, unprivileged } from "../common/system-pods.ts";

export const controllerRef = { kind: "Deployment", namespace: "kube-system", name: "ck-cert-manager" } as const;

const { namespace, name } = controllerRef;
const labels = { "app.kubernetes.io/name": name };
const apiGroup = "rbac.authorization.k8s.io";

const read = ["get", "list", "watch"];
const write = [...read, "create", "update", "patch", "delete"];

const rules: readonly PolicyRule[] = [
  { apiGroups: ["cert-manager.io", "acme.cert-manager.io"], resources: ["*"], verbs: write },
  {
    apiGroups: ["cert-manager.io"],
    resources: ["signers"],
    resourceNames: ["issuers.cert-manager.io/*", "clusterissuers.cert-manager.io/*"],
    verbs: ["approve"],
  },
  { apiGroups: [""], resources: ["secrets"], verbs: write },
  { apiGroups: [""], resources: ["events"], verbs: ["create", "patch"] },
  // Each challenge gets a Pod, a Service and an Ingress in the namespace of its certificate.
  { apiGroups: [""], resources: ["pods", "services"], verbs: [...read, "create", "delete"] },
  { apiGroups: ["networking.k8s.io"], resources: ["ingresses"], verbs: write },
  { apiGroups: ["networking.k8s.io"], resources: ["ingresses/finalizers"], verbs: ["update"] },
];

/**
 * cert-manager's controller. Its webhook and CA injector are left out: they would triple the Pods, and k8sd writes valid
 * objects.
 */
export const controllerObjects: readonly Manifest[] = [
  { apiVersion: "v1", kind: "ServiceAccount", metadata: { namespace, name, labels } },
  { apiVersion: `${apiGroup}/v1`, kind: "ClusterRole", metadata: { name, labels }, rules },
  {
    apiVersion: `${apiGroup}/v1`,
    kind: "ClusterRoleBinding",
    metadata: { name, labels },
    roleRef: { apiGroup, kind: "ClusterRole", name },
    subjects: [{ kind: "ServiceAccount", name, namespace }],
  },
  {
    apiVersion: "apps/v1",
    kind: "Deployment",
    metadata: { namespace, name, labels },
    spec: {
      replicas: 1,
      selector: { matchLabels: labels },
      // Never two at a time, so it needs no lease, which it would write every few seconds.
      strategy: { type: "Recreate" },
      template: {
        metadata: { labels },
        spec: {
          serviceAccountName: name,
          nodeSelector: { "kubernetes.io/os": "linux" },
          tolerations: systemTolerations,
          containers: [
            {
              name: "controller",
              image: featureImages["cert-manager-controller"],
              imagePullPolicy: "IfNotPresent",
              args: [
                `--cluster-resource-namespace=${namespace}`,
                `--acme-http01-solver-image=${featureImages["cert-manager-acmesolver"]}`,
                "--leader-elect=false",
              ],
              resources: { requests: { cpu: "10m", memory: "48Mi" } },
              securityContext: unprivileged,
            },
          ],
        },
      },
    },
  },
];
