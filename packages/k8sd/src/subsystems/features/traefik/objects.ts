import type { IRollingUpdateDaemonSet } from "kubernetes-models/apps/v1";
import type { IServicePort } from "kubernetes-models/v1";
import { featureImages } from "../../../core/components/feature-images.ts";
import type { Manifest } from "../../../core/kube/resources.ts";
import { probes, unprivileged } from "../common/system-pods.ts";
import { askForPorts } from "../service-addresses/ports.ts";
import { entryPointOf, pingPort, type TraefikSettings, traefikArgs } from "./args.ts";
import { defaultCertificate } from "./default-certificate.ts";
import { traefikRef, trafficService } from "./names.ts";
import { traefikAccount } from "./rights.ts";

const { namespace, name } = traefikRef;
const labels = { "app.kubernetes.io/name": name };

export interface TraefikFacts extends TraefikSettings {
  readonly isNeeded: boolean;
  readonly askedPorts: readonly number[];
  /** Users have added host ports to the DaemonSet, so a node cannot run two of its Pods. */
  readonly hasHostPorts: boolean;
}

/** The next Pod of a node responds before the previous one ends. */
const overlapping: IRollingUpdateDaemonSet = { maxSurge: 1, maxUnavailable: 0 };
const oneAfterAnother: IRollingUpdateDaemonSet = { maxSurge: 0, maxUnavailable: 1 };

/** Runs on every chosen node, because only a node with one of its Pods can forward a connection with the client's address. */
export function traefikObjects(facts: TraefikFacts): readonly Manifest[] {
  if (!facts.isNeeded) return [];
  const { config, gatewayPorts, hasHostPorts } = facts;
  const chosenNodes = Object.fromEntries(config.ingress["node-selector"].map((label) => label.split("=")));
  const certificate = defaultCertificate(config.ingress["default-tls-secret"], { namespace, name, labels });
  return [
    ...traefikAccount({ namespace, name, labels }),
    ...certificate.objects,
    {
      apiVersion: "v1",
      kind: "Service",
      metadata: { ...trafficService, labels, annotations: askForPorts(facts.askedPorts) },
      spec: {
        type: "LoadBalancer",
        externalTrafficPolicy: config.ingress["external-traffic-policy"] === "Cluster" ? "Cluster" : "Local",
        ipFamilyPolicy: "PreferDualStack",
        selector: labels,
        ports: [
          { name: "http", port: 80, protocol: "TCP", targetPort: "http" },
          { name: "https", port: 443, protocol: "TCP", targetPort: "https" },
          ...gatewayPorts.map(
            (port): IServicePort => ({ name: entryPointOf(port), port, protocol: "TCP", targetPort: port }),
          ),
        ],
      },
    },
    {
      apiVersion: "apps/v1",
      kind: "DaemonSet",
      metadata: { namespace, name, labels },
      spec: {
        selector: { matchLabels: labels },
        updateStrategy: { type: "RollingUpdate", rollingUpdate: hasHostPorts ? oneAfterAnother : overlapping },
        template: {
          metadata: { labels },
          spec: {
            serviceAccountName: name,
            priorityClassName: "system-cluster-critical",
            nodeSelector: { "kubernetes.io/os": "linux", ...chosenNodes },
            tolerations: [{ operator: "Exists", effect: "NoSchedule" }],
            containers: [
              {
                name: "traefik",
                image: featureImages.traefik,
                imagePullPolicy: "IfNotPresent",
                args: traefikArgs(facts),
                ports: [
                  { name: "http", containerPort: 80, protocol: "TCP" },
                  { name: "https", containerPort: 443, protocol: "TCP" },
                  { name: "ping", containerPort: pingPort, protocol: "TCP" },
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
