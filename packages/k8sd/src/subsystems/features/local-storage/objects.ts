import { featureImages } from "../../../core/components/feature-images.ts";
import { defaultClassAnnotation, type Manifest, type Subject } from "../../../core/kube/resources.ts";
import type { FeatureFacts } from "../common/feature.ts";
import { probes, systemTolerations, unprivileged } from "../common/system-pods.ts";

export const provisioner = { kind: "Deployment", namespace: "kube-system", name: "local-path-provisioner" } as const;

const { namespace, name } = provisioner;
const selector = { "app.kubernetes.io/instance": "ck-storage", "app.kubernetes.io/name": name };
const rbac = "rbac.authorization.k8s.io";
const configName = "local-path-config";
/** Not the program's own default, because each of two provisioners of the same name would create and delete every volume. */
const provisionerName = "k8sd.io/local-path";

/** Provides volumes that are directories on the nodes. Volumes and their data stay when these objects are deleted. */
export function localStorageObjects({
  config,
  otherDefaultClass,
}: Pick<FeatureFacts, "config" | "otherDefaultClass">): readonly Manifest[] {
  const storage = config["local-storage"];
  return [
    { apiVersion: "v1", kind: "ServiceAccount", metadata: { name, namespace, labels: selector } },
    ...permissions(),
    {
      apiVersion: "v1",
      kind: "ConfigMap",
      metadata: { name: configName, namespace, labels: selector },
      data: {
        "config.json": JSON.stringify({
          nodePathMap: [{ node: "DEFAULT_PATH_FOR_NON_LISTED_NODES", paths: [storage["local-path"]] }],
        }),
        ...scripts,
        // JSON is YAML too.
        "helperPod.yaml": JSON.stringify(helperPod),
      },
    },
    deployment(storage["local-path"]),
    {
      apiVersion: "storage.k8s.io/v1",
      kind: "StorageClass",
      metadata: {
        // Clients look for this name.
        name: "csi-rawfile-default",
        labels: selector,
        annotations: {
          [defaultClassAnnotation]: String(storage.default && otherDefaultClass === undefined),
          // Unlike with hostPath, a Pod does not start on an empty directory when the volume's disk is not mounted.
          defaultVolumeType: "local",
        },
      },
      provisioner: provisionerName,
      // The validation allows only these, and "" for the API server's default.
      reclaimPolicy: storage["reclaim-policy"] as "Delete" | "Retain",
      // The volume is created on the node that the scheduler chose for the Pod.
      volumeBindingMode: "WaitForFirstConsumer",
    },
  ];
}

/**
 * Run in the helper Pod on the volume's node. Users of any number can write into a new volume, so the default directory keeps the
 * machine's users out. Another directory may be shared, and keeps its mode.
 */
const scripts = {
  setup: `#!/bin/sh
set -eu
mkdir -m 0777 -p "$VOL_DIR"
case \${VOL_DIR%/*} in */rawfile-storage) chmod 700 "\${VOL_DIR%/*}" ;; esac
`,
  teardown: '#!/bin/sh\nset -eu\nrm -rf "$VOL_DIR"\n',
};

const helperPod: Manifest = {
  apiVersion: "v1",
  kind: "Pod",
  metadata: { name: "local-path-helper" },
  spec: {
    priorityClassName: "system-node-critical",
    automountServiceAccountToken: false,
    // The scheduler has chosen the node already. Deleting a volume must also work on a full disk.
    tolerations: [{ operator: "Exists" }],
    // The provisioner writes the output of a container with this name into its own log.
    containers: [{ name: "helper-pod", image: featureImages.busybox, imagePullPolicy: "IfNotPresent" }],
  },
};

function permissions(): readonly Manifest[] {
  const subjects: readonly Subject[] = [{ kind: "ServiceAccount", name, namespace }];
  const read = ["get", "list", "watch"];
  const write = [...read, "create", "patch", "update", "delete"];
  return [
    {
      apiVersion: `${rbac}/v1`,
      kind: "ClusterRole",
      metadata: { name, labels: selector },
      rules: [
        {
          apiGroups: [""],
          resources: ["nodes", "persistentvolumeclaims", "configmaps", "pods", "pods/log"],
          verbs: read,
        },
        { apiGroups: [""], resources: ["persistentvolumes"], verbs: write },
        { apiGroups: [""], resources: ["events"], verbs: ["create", "patch"] },
        { apiGroups: ["storage.k8s.io"], resources: ["storageclasses"], verbs: read },
      ],
    },
    {
      apiVersion: `${rbac}/v1`,
      kind: "ClusterRoleBinding",
      metadata: { name, labels: selector },
      roleRef: { apiGroup: rbac, kind: "ClusterRole", name },
      subjects,
    },
    {
      apiVersion: `${rbac}/v1`,
      kind: "Role",
      metadata: { name, namespace, labels: selector },
      rules: [{ apiGroups: [""], resources: ["pods"], verbs: write }],
    },
    {
      apiVersion: `${rbac}/v1`,
      kind: "RoleBinding",
      metadata: { name, namespace, labels: selector },
      roleRef: { apiGroup: rbac, kind: "Role", name },
      subjects,
    },
  ];
}

function deployment(localPath: string): Manifest {
  return {
    apiVersion: "apps/v1",
    kind: "Deployment",
    metadata: { name, namespace, labels: selector },
    spec: {
      replicas: 1,
      selector: { matchLabels: selector },
      // Two provisioners would create each volume twice.
      strategy: { type: "Recreate" },
      template: {
        // Another path restarts the program, which otherwise reads it only after some time.
        metadata: { labels: selector, annotations: { "k8sd.io/local-path": localPath } },
        spec: {
          serviceAccountName: name,
          priorityClassName: "system-cluster-critical",
          nodeSelector: { "kubernetes.io/os": "linux" },
          tolerations: systemTolerations,
          containers: [
            {
              name,
              image: featureImages["local-path-provisioner"],
              imagePullPolicy: "IfNotPresent",
              command: ["local-path-provisioner", "start", "--config", "/etc/config/config.json"],
              env: [
                { name: "POD_NAMESPACE", valueFrom: { fieldRef: { fieldPath: "metadata.namespace" } } },
                { name: "SERVICE_ACCOUNT_NAME", value: name },
                { name: "PROVISIONER_NAME", value: provisionerName },
              ],
              ports: [{ name: "health", containerPort: 8080, protocol: "TCP" }],
              ...probes({ path: "/health", port: "health" }, { path: "/ready", port: "health" }),
              resources: { requests: { cpu: "10m", memory: "45Mi" } },
              securityContext: unprivileged,
              volumeMounts: [{ name: "config", mountPath: "/etc/config" }],
            },
          ],
          volumes: [{ name: "config", configMap: { name: configName } }],
        },
      },
    },
  };
}
