import type { Manifest, ObjectMeta, PolicyRule, Subject } from "../../../core/kube/resources.ts";

export const namespace = "metallb-system";
export const labels = { app: "metallb" };

interface Rights {
  /** In MetalLB's namespace. */
  readonly own: readonly PolicyRule[];
  readonly cluster: readonly PolicyRule[];
}

const read = ["get", "list", "watch"];
const readAndWrite = [...read, "create", "delete", "patch", "update"];
const events: PolicyRule = { apiGroups: [""], resources: ["events"], verbs: ["create", "patch"] };

/** Metrics are for callers whom Kubernetes lets read them. */
const checkCallers: readonly PolicyRule[] = [
  { apiGroups: ["authentication.k8s.io"], resources: ["tokenreviews"], verbs: ["create"] },
  { apiGroups: ["authorization.k8s.io"], resources: ["subjectaccessreviews"], verbs: ["create"] },
];

/** What both programs read and write in their namespace. */
const common: readonly PolicyRule[] = [
  { apiGroups: [""], resources: ["pods"], verbs: ["get", "list"] },
  { apiGroups: [""], resources: ["secrets", "configmaps"], verbs: read },
  {
    apiGroups: ["metallb.io"],
    resources: ["bfdprofiles", "bgpadvertisements", "bgppeers", "communities", "ipaddresspools", "l2advertisements"],
    verbs: read,
  },
  { apiGroups: ["metallb.io"], resources: ["servicebgpstatuses", "servicebgpstatuses/status"], verbs: ["*"] },
];

const controller: Rights = {
  own: [
    ...common,
    // For the key that the speakers share.
    { apiGroups: [""], resources: ["secrets"], verbs: ["create"] },
    { apiGroups: ["apps"], resources: ["deployments"], resourceNames: ["controller"], verbs: ["get"] },
    { apiGroups: ["metallb.io"], resources: ["ipaddresspools/status"], verbs: ["update"] },
  ],
  cluster: [
    { apiGroups: [""], resources: ["services", "namespaces"], verbs: read },
    { apiGroups: [""], resources: ["nodes"], verbs: ["list"] },
    { apiGroups: [""], resources: ["services/status"], verbs: ["update"] },
    events,
    ...checkCallers,
    { apiGroups: ["metallb.io"], resources: ["configurationstates"], verbs: readAndWrite },
    { apiGroups: ["metallb.io"], resources: ["configurationstates/status"], verbs: ["get", "patch", "update"] },
  ],
};

const speaker: Rights = {
  own: common,
  cluster: [
    {
      apiGroups: ["metallb.io"],
      resources: ["servicel2statuses", "configurationstates"].flatMap((type) => [type, `${type}/status`]),
      verbs: ["*"],
    },
    { apiGroups: [""], resources: ["services", "endpoints", "nodes", "namespaces"], verbs: read },
    { apiGroups: ["discovery.k8s.io"], resources: ["endpointslices"], verbs: read },
    events,
    ...checkCallers,
  ],
};

/** The accounts of MetalLB's programs. */
export const accounts: readonly Manifest[] = [...account("controller", controller), ...account("speaker", speaker)];

function account(name: string, { own, cluster }: Rights): readonly Manifest[] {
  const apiGroup = "rbac.authorization.k8s.io";
  const apiVersion = `${apiGroup}/v1`;
  const subjects: readonly Subject[] = [{ kind: "ServiceAccount", name, namespace }];
  const here = { name, namespace, labels } satisfies ObjectMeta;
  const everywhere = { name: `${namespace}:${name}`, labels } satisfies ObjectMeta;
  return [
    { apiVersion: "v1", kind: "ServiceAccount", metadata: here },
    { apiVersion, kind: "Role", metadata: here, rules: own },
    { apiVersion, kind: "RoleBinding", metadata: here, roleRef: { apiGroup, kind: "Role", name }, subjects },
    { apiVersion, kind: "ClusterRole", metadata: everywhere, rules: cluster },
    {
      apiVersion,
      kind: "ClusterRoleBinding",
      metadata: everywhere,
      roleRef: { apiGroup, kind: "ClusterRole", name: everywhere.name },
      subjects,
    },
  ];
}
