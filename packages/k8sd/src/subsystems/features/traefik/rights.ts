import type { Manifest } from "../../../core/kube/resources.ts";

interface Owner {
  readonly namespace: string;
  readonly name: string;
  readonly labels: Readonly<Record<string, string>>;
}

const read = ["get", "list", "watch"];
const gatewayGroup = "gateway.networking.k8s.io";
const gatewayTypes = [
  "backendtlspolicies",
  "gatewayclasses",
  "gateways",
  "grpcroutes",
  "httproutes",
  "listenersets",
  "referencegrants",
  "tcproutes",
  "tlsroutes",
];

/** Traefik reads Ingresses, Gateways, routes and their Secrets in all namespaces, and writes their status. */
export function traefikAccount({ namespace, name, labels }: Owner): readonly Manifest[] {
  const apiGroup = "rbac.authorization.k8s.io";
  const apiVersion = `${apiGroup}/v1`;
  return [
    { apiVersion: "v1", kind: "ServiceAccount", metadata: { namespace, name, labels } },
    {
      apiVersion,
      kind: "ClusterRole",
      metadata: { name, labels },
      rules: [
        { apiGroups: [""], resources: ["configmaps", "namespaces", "nodes", "secrets", "services"], verbs: read },
        { apiGroups: [""], resources: ["pods"], verbs: ["get"] },
        { apiGroups: ["discovery.k8s.io"], resources: ["endpointslices"], verbs: read },
        { apiGroups: ["networking.k8s.io"], resources: ["ingressclasses", "ingresses"], verbs: read },
        { apiGroups: ["networking.k8s.io"], resources: ["ingresses/status"], verbs: ["update"] },
        { apiGroups: ["traefik.io"], resources: ["*"], verbs: read },
        { apiGroups: [gatewayGroup], resources: gatewayTypes, verbs: read },
        { apiGroups: [gatewayGroup], resources: gatewayTypes.map((type) => `${type}/status`), verbs: ["update"] },
      ],
    },
    {
      apiVersion,
      kind: "ClusterRoleBinding",
      metadata: { name, labels },
      roleRef: { apiGroup, kind: "ClusterRole", name },
      subjects: [{ kind: "ServiceAccount", name, namespace }],
    },
  ];
}
