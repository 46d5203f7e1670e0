import { authorityTable } from "../../packages/k8sd/src/core/pki/authority-table.ts";
import {
  type CertificateRow,
  certificateTable,
  type PairName,
  shownName,
} from "../../packages/k8sd/src/core/pki/certificate-table.ts";
import { lifetimes } from "../../packages/k8sd/src/core/pki/lifetimes.ts";
import type { NodeIdentity, NodeRole } from "../../packages/k8sd/src/core/pki/node-identity.ts";

type Rows = readonly (readonly string[])[];

const node: NodeIdentity = {
  id: "ID",
  nodeName: "n1",
  hostName: "n1",
  addresses: ["10.0.0.5"],
  serviceIps: ["10.152.183.1"],
  clusterDomain: "cluster.local",
  extraSans: [],
};
const [atOnce, later] = ["at once", "within five minutes"];

/** The program that shows each certificate, and when it takes a new one. */
const readers: Readonly<Record<PairName, string>> = {
  apiserver: `kube-apiserver, ${atOnce}`,
  "apiserver-kubelet-client": `kube-apiserver, ${later}`,
  "front-proxy-client": `kube-apiserver, ${atOnce}`,
  kubelet: `kubelet, ${atOnce}`,
  "admin-client": `k8sd and \`k8s kubectl\`, ${atOnce}; copies never`,
  "kube-controller-manager-client": `kube-controller-manager, ${later}`,
  "kubelet-client": `kubelet, ${later}`,
  "kube-proxy-client": `kube-proxy, ${later}`,
  "kube-scheduler-client": `kube-scheduler, ${later}`,
  "etcd-server": "the datastore, for new connections",
  "etcd-peer": "etcd, for new connections",
  "etcd-apiserver-client": "kube-apiserver, for new connections",
  "k8sd-datastore-client": `k8sd, ${atOnce}`,
  cluster: "k8sd; it changes with `k8s certs rotate --finish`",
  server: "k8sd; it never changes",
};

const code = (text: string): string => `\`${text}\``;
const holders = (roles: readonly NodeRole[]): string => (roles.includes("worker") ? "all" : "control planes");
const dayMs = 86_400_000;

export const lifetimesText = `CAs are valid for ${lifetimes.authority / dayMs / 365} years, and their certificates for ${lifetimes.leaf / dayMs} days.`;

export const issuedCertificateRows = (): Rows =>
  certificateTable.map((row) => {
    const { commonName, organization } = row.subject(node);
    const { dns, ip } = row.names(node, "control-plane");
    return [
      code(shownName(row)),
      code(fileOf(row)),
      holders(row.roles),
      row.issuer === "self" ? "itself, without an end" : code(row.issuer),
      code([...(organization ? [`O=${organization}`] : []), `CN=${commonName}`].join(", ")),
      row.usages.join(", "),
      [...dns, ...ip].map(code).join(" "),
      readers[row.name],
    ];
  });

function fileOf({ stored }: CertificateRow): string {
  return stored.in === "kubeconfig" ? (stored.credentials ?? stored.file) : `${stored.in}/${stored.file}.crt`;
}

export const authorityRows = (): Rows =>
  authorityTable.map(({ name, file, roles, kubernetesSigner }) => [
    code(name),
    code(`pki/${file}.crt`),
    holders(roles),
    kubernetesSigner
      ? `also in ${code(`pki/${file}.key`)}, because kube-controller-manager signs with it`
      : "only sealed",
  ]);

export const keyRows: Rows = [
  [code("pki/serviceaccount.key"), "control planes", "signs tokens of service accounts", code("k8s certs rotate")],
  [code("state/seal.key"), "control planes", "seals the cluster's secrets", code("k8s datastore rotate-key")],
  [code("state/encryption-config.yaml"), "control planes", "encrypts Secret objects", code("k8s secrets rotate")],
  [
    code("state/node.key"),
    "all",
    "identifies the node to other nodes and in the mesh",
    "nothing; remove the node to end its use",
  ],
];
