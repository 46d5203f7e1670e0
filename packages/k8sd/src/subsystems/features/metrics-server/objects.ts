import { featureImages } from "../../../core/components/feature-images.ts";
import { annotation } from "../../../core/config/annotations.ts";
import type { ClusterConfig } from "../../../core/config/types.ts";
import type { Manifest, RoleRef, Subject } from "../../../core/kube/resources.ts";
import type { FeatureFacts } from "../common/feature.ts";
import { type HttpCheck, probes, systemTolerations, unprivileged } from "../common/system-pods.ts";

export const server = { kind: "Deployment", namespace: "kube-system", name: "metrics-server" } as const;
export const metricsApi = "v1beta1.metrics.k8s.io";

const { namespace, name } = server;
/** Clients find the Pods by these labels, and by `k8s-app`. */
const selector = { "app.kubernetes.io/name": name, "app.kubernetes.io/instance": name };
const labels = { ...selector, "k8s-app": name };
const port = 10_250;
const rbac = "rbac.authorization.k8s.io";

export function metricsServerObjects({ config }: Pick<FeatureFacts, "config">): readonly Manifest[] {
  return [
    { apiVersion: "v1", kind: "ServiceAccount", metadata: { name, namespace, labels } },
    ...permissions(),
    {
      apiVersion: "v1",
      kind: "Service",
      metadata: { name, namespace, labels },
      spec: { selector, ports: [{ name: "https", port: 443, protocol: "TCP", targetPort: "https" }] },
    },
    deployment(config),
    // Connects the server with the Kubernetes API, so that `kubectl top` and autoscalers find it.
    {
      apiVersion: "apiregistration.k8s.io/v1",
      kind: "APIService",
      metadata: { name: metricsApi, labels },
      spec: {
        group: "metrics.k8s.io",
        version: "v1beta1",
        groupPriorityMinimum: 100,
        versionPriority: 100,
        // The server signs its certificate itself at each start.
        insecureSkipTLSVerify: true,
        service: { name, namespace, port: 443 },
      },
    },
  ];
}

function permissions(): readonly Manifest[] {
  const aggregated = ["view", "edit", "admin"].map((role) => [`${rbac}/aggregate-to-${role}`, "true"] as const);
  const subjects: readonly Subject[] = [{ kind: "ServiceAccount", name, namespace }];
  const clusterRole = (role: string): RoleRef => ({ apiGroup: rbac, kind: "ClusterRole", name: role });
  return [
    {
      apiVersion: `${rbac}/v1`,
      kind: "ClusterRole",
      metadata: { name: "system:aggregated-metrics-reader", labels: { ...labels, ...Object.fromEntries(aggregated) } },
      rules: [{ apiGroups: ["metrics.k8s.io"], resources: ["pods", "nodes"], verbs: ["get", "list", "watch"] }],
    },
    {
      apiVersion: `${rbac}/v1`,
      kind: "ClusterRole",
      metadata: { name: "system:metrics-server", labels },
      rules: [
        { apiGroups: [""], resources: ["nodes/metrics"], verbs: ["get"] },
        { apiGroups: [""], resources: ["pods", "nodes"], verbs: ["get", "list", "watch"] },
      ],
    },
    {
      apiVersion: `${rbac}/v1`,
      kind: "ClusterRoleBinding",
      metadata: { name: "system:metrics-server", labels },
      roleRef: clusterRole("system:metrics-server"),
      subjects,
    },
    {
      apiVersion: `${rbac}/v1`,
      kind: "ClusterRoleBinding",
      metadata: { name: "metrics-server:system:auth-delegator", labels },
      roleRef: clusterRole("system:auth-delegator"),
      subjects,
    },
    {
      apiVersion: `${rbac}/v1`,
      kind: "RoleBinding",
      metadata: { name: "metrics-server-auth-reader", namespace, labels },
      roleRef: { apiGroup: rbac, kind: "Role", name: "extension-apiserver-authentication-reader" },
      subjects,
    },
  ];
}

function deployment(config: Pick<ClusterConfig, "annotations">): Manifest {
  const image = imageOf(config);
  const check = (path: string): HttpCheck => ({ path, port: "https", scheme: "HTTPS" });
  return {
    apiVersion: "apps/v1",
    kind: "Deployment",
    metadata: { name, namespace, labels },
    spec: {
      replicas: 1,
      selector: { matchLabels: selector },
      strategy: { type: "RollingUpdate", rollingUpdate: { maxUnavailable: 0 } },
      template: {
        metadata: { labels },
        spec: {
          serviceAccountName: name,
          priorityClassName: "system-cluster-critical",
          nodeSelector: { "kubernetes.io/os": "linux" },
          tolerations: systemTolerations,
          containers: [
            {
              name,
              image,
              imagePullPolicy: "IfNotPresent",
              args: [
                "--cert-dir=/tmp",
                `--secure-port=${port}`,
                "--kubelet-preferred-address-types=InternalIP,ExternalIP,Hostname",
                "--kubelet-use-node-status-port",
                "--metric-resolution=15s",
              ],
              ports: [{ name: "https", containerPort: port, protocol: "TCP" }],
              ...probes(check("/livez"), check("/readyz")),
              // It uses 65 MB in a small cluster, and 2 MB more for each node.
              resources: { requests: { cpu: "50m", memory: "70Mi" } },
              // Another image may need to write into its own files.
              securityContext: { ...unprivileged, readOnlyRootFilesystem: image === featureImages["metrics-server"] },
              volumeMounts: [{ name: "tmp", mountPath: "/tmp" }],
            },
          ],
          volumes: [{ name: "tmp", emptyDir: {} }],
        },
      },
    },
  };
}

function imageOf({ annotations = {} }: Pick<ClusterConfig, "annotations">): string {
  const image = featureImages["metrics-server"];
  const tagAt = image.lastIndexOf(":");
  const repository = annotations[annotation.metricsServerRepository] || image.slice(0, tagAt);
  return `${repository}:${annotations[annotation.metricsServerTag] || image.slice(tagAt + 1)}`;
}
