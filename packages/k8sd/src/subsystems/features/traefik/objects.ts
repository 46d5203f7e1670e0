import { featureImages } from "../../../core/components/feature-images.ts";
import type { Manifest, ObjectMeta } from "../../../core/kube/resources.ts";
import type { FeatureFacts } from "../common/feature.ts";
import { probes, unprivileged } from "../common/system-pods.ts";
import { certificateDirectory, defaultCertificate } from "./default-certificate.ts";
import { traefikAccount } from "./rights.ts";

const namespace = "kube-system";
const name = "ck-traefik";
const labels = { "app.kubernetes.io/name": name };

export const traefikRef = { kind: "DaemonSet", namespace, name } as const;

/** Clients of Canonical Kubernetes read the address and the node ports of its ingress from this Service. */
export const trafficService = { namespace, name: "cilium-ingress" } as const satisfies ObjectMeta;

/** Manifests for Canonical Kubernetes name these classes. */
export const ingressClass = "cilium";
export const gatewayClass = "ck-gateway";

type TrafficFacts = Pick<FeatureFacts, "config" | "hasGateways">;

/**
 * Bootstrap enables gateway. Without a Gateway, Traefik would give every node access to all Secrets, and take an address of the load
 * balancer, for nothing.
 */
export function needsTraefik({ config, hasGateways = false }: TrafficFacts): boolean {
  return config.ingress.enabled || hasGateways;
}

/** Runs on every node, because only a node with one of its Pods can pass on a connection with the visitor's address. */
export function traefikObjects(facts: TrafficFacts): readonly Manifest[] {
  if (!needsTraefik(facts)) return [];
  const { config } = facts;
  const certificate = defaultCertificate(config.ingress["default-tls-secret"], { namespace, name, labels });
  return [
    ...traefikAccount({ namespace, name, labels }),
    ...certificate.objects,
    {
      apiVersion: "v1",
      kind: "Service",
      metadata: { ...trafficService, labels },
      spec: {
        type: "LoadBalancer",
        externalTrafficPolicy: "Local",
        ipFamilyPolicy: "PreferDualStack",
        selector: labels,
        ports: [
          { name: "http", port: 80, protocol: "TCP", targetPort: "http" },
          { name: "https", port: 443, protocol: "TCP", targetPort: "https" },
        ],
      },
    },
    {
      apiVersion: "apps/v1",
      kind: "DaemonSet",
      metadata: { namespace, name, labels },
      spec: {
        selector: { matchLabels: labels },
        // The next Pod of a node answers before the previous one ends.
        updateStrategy: { type: "RollingUpdate", rollingUpdate: { maxSurge: 1, maxUnavailable: 0 } },
        template: {
          metadata: { labels },
          spec: {
            serviceAccountName: name,
            priorityClassName: "system-cluster-critical",
            nodeSelector: { "kubernetes.io/os": "linux" },
            tolerations: [{ operator: "Exists", effect: "NoSchedule" }],
            containers: [
              {
                name: "traefik",
                image: featureImages.traefik,
                imagePullPolicy: "IfNotPresent",
                args: traefikArgs({ config }),
                ports: [
                  { name: "http", containerPort: 80, protocol: "TCP" },
                  { name: "https", containerPort: 443, protocol: "TCP" },
                  { name: "ping", containerPort: 8080, protocol: "TCP" },
                ],
                ...probes({ path: "/ping", port: "ping" }, { path: "/ping", port: "ping" }),
                // It uses 79 MB in a small cluster.
                resources: { requests: { cpu: "50m", memory: "80Mi" } },
                securityContext: unprivileged,
                volumeMounts: certificate.mounts,
              },
            ],
            volumes: certificate.volumes,
          },
        },
      },
    },
  ];
}

/** Seconds in which a Pod that ends still takes connections, until all nodes send them elsewhere. */
const graceSeconds = 5;

export function traefikArgs({ config }: Pick<FeatureFacts, "config">): readonly string[] {
  const { ingress, gateway } = config;
  const published = `${trafficService.namespace}/${trafficService.name}`;
  const entryPoints = ["web", "websecure"].flatMap((entry) => [
    `--entryPoints.${entry}.transport.lifeCycle.requestAcceptGraceTimeout=${graceSeconds}s`,
    // Includes the body of a request. Traefik's own limit ends each upload after a minute.
    `--entryPoints.${entry}.transport.respondingTimeouts.readTimeout=30m`,
    ...(ingress["enable-proxy-protocol"] === true ? [`--entryPoints.${entry}.proxyProtocol.insecure=true`] : []),
  ]);
  return [
    "--global.checknewversion=false",
    "--global.sendanonymoususage=false",
    // A Gateway's listener has the port of the entry point.
    "--entryPoints.web.address=:80",
    "--entryPoints.websecure.address=:443",
    "--entryPoints.websecure.http.tls=true",
    ...entryPoints,
    "--entryPoints.traefik.address=:8080",
    "--ping=true",
    ...(ingress["default-tls-secret"] ? [`--providers.file.directory=${certificateDirectory}`] : []),
    ...(ingress.enabled === true
      ? [
          "--providers.kubernetesingress=true",
          // While a Service has no ready Pod, its host answers 503. Without this, it answers 404, which search engines and caches remember.
          "--providers.kubernetesingress.allowemptyservices=true",
          // As Kubernetes defines it: the prefix /v1 does not match /v11.
          "--providers.kubernetesingress.strictprefixmatching=true",
          `--providers.kubernetesingress.ingressclass=${ingressClass}`,
          `--providers.kubernetesingress.ingressendpoint.publishedservice=${published}`,
        ]
      : []),
    ...(gateway.enabled === true
      ? [
          "--providers.kubernetesgateway=true",
          // Another Traefik may serve other classes.
          "--providers.kubernetesgateway.labelselector=k8sd.io/feature=gateway",
          `--providers.kubernetesgateway.statusaddress.service.namespace=${trafficService.namespace}`,
          `--providers.kubernetesgateway.statusaddress.service.name=${trafficService.name}`,
        ]
      : []),
  ];
}
