import { createHash } from "node:crypto";
import { dirname } from "node:path";
import type {
  IConfigMapProjection,
  IKeyToPath,
  IPodAffinityTerm,
  IPreferredSchedulingTerm,
  IServicePort,
  IServiceSpec,
} from "kubernetes-models/v1";
import { featureImages } from "../../../core/components/feature-images.ts";
import { createPaths, snapDirectories } from "../../../core/host/paths.ts";
import type { Container, Frozen, Manifest, ObjectMeta } from "../../../core/kube/resources.ts";
import type { FeatureFacts } from "../common/feature.ts";
import { probes, systemTolerations } from "../common/system-pods.ts";

export const coredns = { kind: "Deployment", namespace: "kube-system", name: "coredns" } as const;

const { namespace, name } = coredns;
const labels = { "app.kubernetes.io/instance": "ck-dns", "app.kubernetes.io/name": name, "k8s-app": name };
const metadata = { name, namespace, labels } satisfies ObjectMeta;
const rbac = "rbac.authorization.k8s.io";

/** Each node writes its name servers there; see `follow-name-servers.ts`. The path is the same on all nodes. */
const upstreamDirectory = dirname(createPaths({ root: "/", ...snapDirectories({}) }).dnsForward);

/** Files of people, as other distributions read them. k8sd reverts changes of its own ConfigMap. */
const customDirectory = "/etc/coredns-custom";

/** Charts and policies know the cluster's DNS by this name. */
export const kubeDns = { apiVersion: "v1", kind: "Service", namespace, name: "kube-dns" } as const;

export interface DnsFacts {
  /** Users have created a Service `kube-dns` of their own. */
  readonly hasOtherKubeDns?: boolean;
}

type Labels = Readonly<Record<string, string>>;

export function podLabels({ dns }: FeatureFacts["config"]): Labels {
  return dns["kube-dns-label"] ? { ...labels, "k8s-app": kubeDns.name } : labels;
}

const ports: IServicePort[] = [
  { name: "udp-53", port: 53, protocol: "UDP", targetPort: 53 },
  { name: "tcp-53", port: 53, protocol: "TCP", targetPort: 53 },
  { name: "metrics", port: 9153, protocol: "TCP", targetPort: 9153 },
];

export function dnsObjects({
  config,
  nodes,
  readyNodes,
  hasOtherKubeDns,
}: FeatureFacts & DnsFacts): readonly Manifest[] {
  const selector = podLabels(config);
  // A dead node then costs nothing on the nodes with a replica of their own.
  const spec: IServiceSpec = { trafficDistribution: "PreferSameNode", selector, ports };
  const alias: Manifest = {
    apiVersion: "v1",
    kind: "Service",
    metadata: { name: kubeDns.name, namespace, labels: { "k8s-app": kubeDns.name } },
    spec,
  };
  // One on each of two nodes. A third would not make a query faster.
  const replicas = nodes > 1 ? 2 : 1;
  const configuration = corefile(clusterDomain(config));
  const clusterIP = config.kubelet["cluster-dns"];
  const address: IServiceSpec = clusterIP === undefined ? {} : { clusterIP };
  return [
    { apiVersion: "v1", kind: "ServiceAccount", metadata },
    {
      apiVersion: `${rbac}/v1`,
      kind: "ClusterRole",
      metadata: { name, labels },
      rules: [
        { apiGroups: [""], resources: ["services", "pods", "namespaces"], verbs: ["list", "watch"] },
        { apiGroups: ["discovery.k8s.io"], resources: ["endpointslices"], verbs: ["list", "watch"] },
      ],
    },
    {
      apiVersion: `${rbac}/v1`,
      kind: "ClusterRoleBinding",
      metadata: { name, labels },
      roleRef: { apiGroup: rbac, kind: "ClusterRole", name },
      subjects: [{ kind: "ServiceAccount", name, namespace }],
    },
    {
      apiVersion: "v1",
      kind: "ConfigMap",
      metadata,
      data: { Corefile: configuration, none: "# Your own settings belong into the ConfigMap coredns-custom.\n" },
    },
    { apiVersion: "v1", kind: "Service", metadata, spec: { ...address, ...spec } },
    deployment(replicas, configuration, selector),
    ...(hasOtherKubeDns ? [] : [alias]),
    // It would keep the last node from being drained.
    ...(readyNodes < 2 ? [] : [budget(selector)]),
  ];
}

const budget = (selector: Labels): Manifest => ({
  apiVersion: "policy/v1",
  kind: "PodDisruptionBudget",
  metadata,
  spec: { maxUnavailable: 1, selector: { matchLabels: selector }, unhealthyPodEvictionPolicy: "AlwaysAllow" },
});

/** The key is empty when kubelet gets no domain. */
export function clusterDomain({ kubelet }: FeatureFacts["config"]): string {
  return kubelet["cluster-domain"] || "cluster.local";
}

/**
 * The cluster's own names are not cached, so that Pods find each other as soon as they exist, and at their new address. The first
 * `forward` that matches a name wins, so those of users come first.
 */
function corefile(domain: string): string {
  return `.:53 {
    errors
    health {
        lameduck 5s
    }
    ready
    kubernetes ${domain} in-addr.arpa ip6.arpa {
        pods insecure
        fallthrough in-addr.arpa ip6.arpa
        ttl 30
    }
    prometheus :9153
    import ${customDirectory}/*.override
    import /etc/coredns-node/*.conf
    cache 30 {
        disable success ${domain}
        disable denial ${domain}
    }
    loop
    reload 10s 5s
    loadbalance
}
import ${customDirectory}/*.server
`;
}

function deployment(replicas: number, configuration: string, selector: Labels): Manifest {
  // New Pods read a changed ConfigMap at once, others only within a minute or two.
  const annotations = { "k8sd.io/corefile": createHash("sha256").update(configuration).digest("hex").slice(0, 16) };
  return {
    apiVersion: "apps/v1",
    kind: "Deployment",
    metadata,
    spec: {
      replicas,
      selector: { matchLabels: selector },
      strategy: { type: "RollingUpdate", rollingUpdate: { maxSurge: 1, maxUnavailable: 0 } },
      template: {
        metadata: { labels: selector, annotations },
        spec: {
          serviceAccountName: name,
          priorityClassName: "system-cluster-critical",
          dnsPolicy: "Default",
          nodeSelector: { "kubernetes.io/os": "linux" },
          tolerations: systemTolerations,
          affinity: {
            nodeAffinity: { preferredDuringSchedulingIgnoredDuringExecution: [first] },
            podAntiAffinity: { requiredDuringSchedulingIgnoredDuringExecution: [apart(selector)] },
          },
          containers: [container],
          volumes: [
            { name: "config", configMap: { name, items: [{ key: "Corefile", path: "Corefile" }] } },
            { name: "node", hostPath: { path: upstreamDirectory, type: "Directory" } },
            {
              name: "custom",
              projected: {
                sources: [{ configMap: noSettings }, { configMap: { name: "coredns-custom", optional: true } }],
              },
            },
          ],
        },
      },
    },
  };
}

/** CoreDNS warns every ten seconds when there is no file. */
const noSettings: Frozen<IConfigMapProjection> = {
  name,
  items: ["none.override", "none.server"].map((path): IKeyToPath => ({ key: "none", path })),
};

/** Never two on one node: a second replica waits for a second node. The next version's Pods may start beside the old ones. */
const apart = (selector: Labels): Frozen<IPodAffinityTerm> => ({
  topologyKey: "kubernetes.io/hostname",
  labelSelector: { matchLabels: selector },
  matchLabelKeys: ["pod-template-hash"],
});

/**
 * During an upgrade, workers may have a k8sd that does not write the directory yet, and CoreDNS waits for it there. Control planes
 * are upgraded first.
 */
const first: Frozen<IPreferredSchedulingTerm> = {
  weight: 100,
  preference: { matchExpressions: [{ key: "node-role.kubernetes.io/control-plane", operator: "Exists" }] },
};

const container: Container = {
  name,
  image: featureImages.coredns,
  imagePullPolicy: "IfNotPresent",
  args: ["-conf", "/etc/coredns/Corefile"],
  ports: [
    { name: "udp-53", containerPort: 53, protocol: "UDP" },
    { name: "tcp-53", containerPort: 53, protocol: "TCP" },
    { name: "metrics", containerPort: 9153, protocol: "TCP" },
  ],
  ...probes({ path: "/health", port: 8080 }, { path: "/ready", port: 8181 }, 3),
  resources: { requests: { cpu: "100m", memory: "70Mi" }, limits: { memory: "170Mi" } },
  securityContext: {
    allowPrivilegeEscalation: false,
    capabilities: { add: ["NET_BIND_SERVICE"], drop: ["ALL"] },
    readOnlyRootFilesystem: true,
  },
  volumeMounts: [
    { name: "config", mountPath: "/etc/coredns", readOnly: true },
    { name: "node", mountPath: "/etc/coredns-node", readOnly: true },
    { name: "custom", mountPath: customDirectory, readOnly: true },
  ],
};
