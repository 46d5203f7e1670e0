import type { IResourceRequirements } from "kubernetes-models/v1";
import { featureImages } from "../../../core/components/feature-images.ts";
import type { EnvVar, Manifest, PodSpec } from "../../../core/kube/resources.ts";
import { type HttpCheck, type Probes, probes, systemTolerations, unprivileged } from "../common/system-pods.ts";
import { accounts, labels, namespace } from "./rights.ts";

export const controllerRef = { kind: "Deployment", namespace, name: "controller" } as const;
export const speakerRef = { kind: "DaemonSet", namespace, name: "speaker" } as const;

const metricsPort = 9120;
const healthPort = 17_472;

/** Both programs have 60 MB of memory in use. */
const resources: IResourceRequirements = { requests: { cpu: "10m", memory: "64Mi" } };

/** Interfaces that lead to Pods and virtual machines of the node alone. */
const innerInterfaces = [
  "^lo$",
  ...[
    "cali",
    "cbr",
    "cni",
    "docker",
    "dummy",
    "flannel",
    "k8sd-",
    "kube-ipvs",
    "lxc",
    "nodelocaldns",
    "tunl",
    "veth",
    "virbr",
  ].map((prefix) => `^${prefix}.*`),
];

const excludedInterfaces: Manifest = {
  apiVersion: "v1",
  kind: "ConfigMap",
  metadata: { name: "metallb-excludel2", namespace, labels },
  data: { "excludel2.yaml": `announcedInterfacesToExclude: ${JSON.stringify(innerInterfaces)}\n` },
};

/**
 * Gives the addresses to Services. k8sd checks its own settings, and the status shows what MetalLB finds wrong with others, so
 * nothing has to wait for a webhook.
 */
const controller = workload(controllerRef, {
  priorityClassName: "system-cluster-critical",
  terminationGracePeriodSeconds: 0,
  tolerations: systemTolerations,
  containers: [
    {
      name: "controller",
      image: featureImages["metallb-controller"],
      imagePullPolicy: "IfNotPresent",
      args: [`--port=${metricsPort}`, "--log-level=info", "--webhook-mode=disabled"],
      env: [
        variable("METALLB_POD_NAME", "metadata.name"),
        { name: "METALLB_ML_SECRET_NAME", value: "memberlist" },
        { name: "METALLB_DEPLOYMENT", value: controllerRef.name },
      ],
      ports: [{ name: "metrics", containerPort: metricsPort, protocol: "TCP" }],
      ...healthProbes(),
      resources,
      securityContext: unprivileged,
    },
  ],
});

/** Answers for the addresses in the node's network, or tells routers of them. */
const speaker = workload(speakerRef, {
  priorityClassName: "system-node-critical",
  terminationGracePeriodSeconds: 2,
  hostNetwork: true,
  tolerations: [{ operator: "Exists", effect: "NoSchedule" }],
  containers: [
    {
      name: "speaker",
      image: featureImages["metallb-speaker"],
      imagePullPolicy: "IfNotPresent",
      args: [`--port=${metricsPort}`, "--log-level=info"],
      env: [
        variable("METALLB_NODE_NAME", "spec.nodeName"),
        variable("METALLB_POD_NAME", "metadata.name"),
        variable("METALLB_HOST", "status.hostIP"),
        variable("METALLB_ML_BIND_ADDR", "status.podIP"),
        { name: "METALLB_ML_LABELS", value: "app=metallb,component=speaker" },
        { name: "METALLB_ML_SECRET_KEY_PATH", value: "/etc/ml_secret_key" },
      ],
      ports: [
        { name: "metrics", containerPort: metricsPort, protocol: "TCP" },
        { name: "memberlist-tcp", containerPort: 7946, protocol: "TCP" },
        { name: "memberlist-udp", containerPort: 7946, protocol: "UDP" },
      ],
      ...healthProbes("127.0.0.1"),
      resources,
      securityContext: {
        allowPrivilegeEscalation: false,
        capabilities: { add: ["NET_RAW"], drop: ["ALL"] },
        readOnlyRootFilesystem: true,
      },
      volumeMounts: [
        { name: "memberlist", mountPath: "/etc/ml_secret_key", readOnly: true },
        { name: "excluded-interfaces", mountPath: "/etc/metallb", readOnly: true },
      ],
    },
  ],
  volumes: [
    { name: "memberlist", secret: { secretName: "memberlist" } },
    { name: "excluded-interfaces", configMap: { name: "metallb-excludel2" } },
  ],
});

export const metallbNamespace: Manifest = {
  apiVersion: "v1",
  kind: "Namespace",
  metadata: { name: namespace, labels: { "pod-security.kubernetes.io/enforce": "privileged" } },
};

/** MetalLB with its own BGP, like the project's `metallb-native.yaml`. */
export const metallb: readonly Manifest[] = [metallbNamespace, ...accounts, excludedInterfaces, controller, speaker];

function workload(ref: typeof controllerRef | typeof speakerRef, pod: PodSpec): Manifest {
  const selected = { ...labels, component: ref.name };
  return {
    apiVersion: "apps/v1",
    kind: ref.kind,
    metadata: { name: ref.name, namespace, labels: selected },
    spec: {
      selector: { matchLabels: selected },
      template: {
        metadata: { labels: selected },
        spec: { serviceAccountName: ref.name, nodeSelector: { "kubernetes.io/os": "linux" }, ...pod },
      },
    },
  };
}

function variable(name: string, fieldPath: string): EnvVar {
  return { name, valueFrom: { fieldRef: { fieldPath } } };
}

/** @param host the speaker listens on its node's loopback address */
function healthProbes(host?: string): Probes {
  const check = (path: string): HttpCheck =>
    host === undefined ? { path, port: healthPort } : { path, port: healthPort, host };
  return probes(check("/healthz"), check("/readyz"));
}
