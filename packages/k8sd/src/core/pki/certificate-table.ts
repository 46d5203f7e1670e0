import type { X509Certificate } from "node:crypto";
import { isIp, isLoopback } from "@k8sd/lib/ip.ts";
import type { AuthorityName } from "./authority-table.ts";
import type { Usage } from "./certificate.ts";
import { altNames, noNames, readSans, type Subject, type SubjectAltNames } from "./name-encoding.ts";
import { type NodeIdentity, type NodeRole, nodeUid } from "./node-identity.ts";

export type PairName =
  | "apiserver"
  | "apiserver-kubelet-client"
  | "front-proxy-client"
  | "kubelet"
  | "admin-client"
  | "kube-controller-manager-client"
  | "kubelet-client"
  | "kube-proxy-client"
  | "kube-scheduler-client"
  | "etcd-server"
  | "etcd-peer"
  | "etcd-apiserver-client"
  | "k8sd-datastore-client"
  | "cluster"
  | "server";

const everyRole = ["control-plane", "worker"] as const;
const controlPlane = ["control-plane"] as const;

/** Where a certificate and its key are stored; a path has no `.crt` or `.key`. */
export type StoredIn =
  | { readonly in: "pki" | "state"; readonly file: string }
  | {
      readonly in: "kubeconfig";
      readonly file: KubeconfigFile;
      /**
       * A PEM file with the certificate and the key, relative to the kubeconfig. Programs read it again when it changes. Without it,
       * the kubeconfig contains them.
       */
      readonly credentials?: string;
    };

export type KubeconfigFile = "admin.conf" | "controller.conf" | "kubelet.conf" | "proxy.conf" | "scheduler.conf";

export interface CertificateRow {
  /** Its configuration keys are `<name>-crt` and `<name>-key`. */
  readonly name: PairName;
  /** Its name in the contract. Without one, `certs-status` and `refresh-certs` include it only on request. */
  readonly publicName?: string;
  /** Its name in errors. */
  readonly title: string;
  readonly stored: StoredIn;
  subject(node: NodeIdentity): Subject;
  names(node: NodeIdentity, role: NodeRole): SubjectAltNames;
  /** "self": other nodes know its fingerprint, so it is not renewed and never ends. */
  readonly issuer: AuthorityName | "self";
  readonly usages: readonly Usage[];
  /** Usages that a certificate supplied by the user needs. Default: `usages`. */
  readonly suppliedUsages?: readonly Usage[];
  /** The subject grants access, so a supplied certificate must have exactly this one. */
  readonly subjectMatters?: true;
  /** @returns a name that clients need and that a supplied certificate does not have */
  missingName?(certificate: X509Certificate, node: NodeIdentity): string | undefined;
  readonly roles: readonly NodeRole[];
  readonly managedDatastoreOnly?: true;
  /** "cluster": created once, and shared by all control planes. */
  readonly scope: "node" | "cluster";
  /** The certificate to use instead, when the user supplied neither this one nor its authority's key. */
  readonly substitute?: PairName;
}

/** The datastore grants this name access to kube-apiserver's keys only. */
export const apiserverDatastoreName = "kube-apiserver-etcd-client";

/** All certificates that a node has a key for, in the order of `certs-status`. */
export const certificateTable: readonly CertificateRow[] = [
  {
    name: "apiserver",
    publicName: "apiserver",
    title: "apiserver",
    stored: { in: "pki", file: "apiserver" },
    subject: () => ({ commonName: "kube-apiserver" }),
    names: apiserverNames,
    issuer: "ca",
    usages: ["server"],
    missingName: (certificate, { publicAddress, apiAddresses = [] }) =>
      missingDns(certificate, "kubernetes") ??
      missingLoopback(certificate) ??
      [publicAddress, ...apiAddresses].find((name) => name && missingDns(certificate, name)),
    roles: controlPlane,
    scope: "node",
  },
  {
    name: "apiserver-kubelet-client",
    publicName: "apiserver-kubelet-client",
    title: "apiserver-kubelet-client",
    stored: { in: "pki", file: "apiserver-kubelet-client" },
    subject: () => ({ commonName: "apiserver-kubelet-client", organization: "system:masters" }),
    names: () => noNames,
    issuer: "client-ca",
    usages: ["client"],
    roles: controlPlane,
    scope: "cluster",
  },
  {
    name: "front-proxy-client",
    publicName: "front-proxy-client",
    title: "front-proxy-client",
    stored: { in: "pki", file: "front-proxy-client" },
    // kube-apiserver requires this name: --requestheader-allowed-names.
    subject: () => ({ commonName: "front-proxy-client" }),
    subjectMatters: true,
    names: () => noNames,
    issuer: "front-proxy-ca",
    usages: ["client"],
    roles: controlPlane,
    scope: "node",
  },
  {
    name: "kubelet",
    publicName: "kubelet",
    title: "kubelet",
    stored: { in: "pki", file: "kubelet" },
    subject: kubeletSubject,
    names: kubeletNames,
    issuer: "ca",
    usages: ["server"],
    missingName: (certificate, node) => missingDns(certificate, node.nodeName),
    roles: everyRole,
    scope: "node",
  },
  {
    ...kubeconfigRow("admin-client", "admin", "admin.conf", controlPlane),
    // Without the node's UID: 'k8s config' gives it to administrators.
    subject: () => ({ commonName: "kubernetes-admin", organization: "system:masters" }),
    // Complete in itself, because people copy it and other programs read it.
    stored: { in: "kubeconfig", file: "admin.conf" },
  },
  {
    ...kubeconfigRow("kube-controller-manager-client", "controller", "controller.conf", controlPlane),
    subject: (node) => ({ commonName: "system:kube-controller-manager", uid: nodeUid(node.id) }),
  },
  {
    ...kubeconfigRow("kubelet-client", "kubelet", "kubelet.conf", everyRole),
    subject: (node) => ({ ...kubeletSubject(node), uid: nodeUid(node.id) }),
    // The node authorizer requires exactly this name and group.
    subjectMatters: true,
  },
  {
    ...kubeconfigRow("kube-proxy-client", "proxy", "proxy.conf", everyRole),
    subject: (node) => ({ commonName: "system:kube-proxy", uid: nodeUid(node.id) }),
  },
  {
    ...kubeconfigRow("kube-scheduler-client", "scheduler", "scheduler.conf", controlPlane),
    subject: (node) => ({ commonName: "system:kube-scheduler", uid: nodeUid(node.id) }),
  },
  {
    ...etcdRow("etcd-server", "etcd/server", { commonName: "kube-etcd" }),
    names: etcdNames,
    // etcd's HTTP gateway calls its own client port with the server certificate.
    usages: ["server", "client"],
    suppliedUsages: ["server"],
    missingName: missingLoopback,
  },
  {
    ...etcdRow("etcd-peer", "etcd/peer", { commonName: "kube-etcd-peer" }),
    names: etcdNames,
    // Members use it as client and as server.
    usages: ["server", "client"],
  },
  {
    ...etcdRow("etcd-apiserver-client", "apiserver-etcd-client", { commonName: apiserverDatastoreName }),
    scope: "cluster",
  },
  {
    // Differs from kube-apiserver's, so that the datastore can grant each its own keys only.
    ...etcdRow("k8sd-datastore-client", "datastore-client", { commonName: "k8sd" }),
    stored: { in: "state", file: "datastore-client" },
    substitute: "etcd-server",
  },
  {
    name: "cluster",
    title: "cluster",
    stored: { in: "state", file: "cluster" },
    subject: () => ({ commonName: "k8sd-cluster" }),
    // kube-apiserver calls the token webhook at 127.0.0.1 on every control plane. Other nodes pin the certificate.
    names: (node) => altNames([node.nodeName, node.hostName, "localhost"], [...node.addresses, ...loopback]),
    issuer: "self",
    usages: ["server"],
    roles: controlPlane,
    scope: "cluster",
  },
  {
    name: "server",
    title: "server",
    stored: { in: "state", file: "server" },
    subject: (node) => ({ commonName: node.nodeName }),
    names: (node) => altNames([node.nodeName], []),
    issuer: "self",
    // Only identifies the node as a client of other nodes. k8sd's listeners use the cluster certificate.
    usages: ["client"],
    roles: everyRole,
    scope: "node",
  },
];

/** Its name in commands, notices and metrics. */
export const shownName = ({ publicName, name }: CertificateRow): string => publicName ?? name;

export function certificateRow(name: PairName): CertificateRow {
  const row = certificateTable.find((candidate) => candidate.name === name);
  if (row === undefined) throw new Error(`no certificate is named ${name}`);
  return row;
}

const loopback = ["127.0.0.1", "::1"];

/** The default names stay valid with another cluster domain, because clients may be configured with them. */
export function apiServiceNames(clusterDomain: string): readonly string[] {
  const service = "kubernetes.default.svc";
  const domains = ["cluster", "cluster.local", clusterDomain];
  return ["kubernetes", "kubernetes.default", service, ...domains.map((domain) => `${service}.${domain}`)];
}

function apiserverNames(node: NodeIdentity): SubjectAltNames {
  const extra = readSans([...node.extraSans, ...(node.apiAddresses ?? [])], "extra-sans");
  return altNames(
    [
      ...apiServiceNames(node.clusterDomain),
      node.nodeName,
      node.hostName,
      "localhost",
      node.publicAddress ?? "",
      ...extra.dns,
    ],
    [...node.addresses, ...node.serviceIps, ...loopback, ...extra.ip],
  );
}

function kubeletNames(node: NodeIdentity, role: NodeRole): SubjectAltNames {
  if (role === "worker") {
    // Clients reach the API server at a loopback address.
    const { dns, ip } = altNames([node.nodeName, node.hostName], node.addresses);
    return { dns, ip: ip.filter((address) => !isLoopback(address)) };
  }
  const extra = readSans(node.extraSans, "extra-sans");
  return altNames([node.nodeName, node.hostName, ...extra.dns], [...node.addresses, ...loopback, ...extra.ip]);
}

function etcdNames(node: NodeIdentity): SubjectAltNames {
  const extra = readSans(node.extraSans, "extra-sans");
  return altNames(
    [node.nodeName, node.hostName, "localhost", ...extra.dns],
    [...node.addresses, ...loopback, ...extra.ip],
  );
}

function kubeletSubject(node: NodeIdentity): Subject {
  return { commonName: `system:node:${node.nodeName}`, organization: "system:nodes" };
}

function kubeconfigRow(
  name: PairName,
  title: string,
  file: KubeconfigFile,
  roles: readonly NodeRole[],
): Omit<CertificateRow, "subject"> {
  return {
    name,
    publicName: file,
    title,
    stored: { in: "kubeconfig", file, credentials: `pki/${name}.pem` },
    names: () => noNames,
    issuer: "client-ca",
    usages: ["client"],
    roles,
    scope: "node",
  };
}

function etcdRow(name: PairName, file: string, subject: Subject): CertificateRow {
  return {
    name,
    title: name,
    stored: { in: "pki", file },
    subject: () => subject,
    names: () => noNames,
    issuer: "etcd-ca",
    usages: ["client"],
    roles: controlPlane,
    managedDatastoreOnly: true,
    scope: "node",
  };
}

export function missingDns(certificate: X509Certificate, name: string): string | undefined {
  if (isIp(name)) return certificate.checkIP(name) === undefined ? name : undefined;
  return certificate.checkHost(name, { subject: "never" }) === undefined ? name : undefined;
}

/** Components of the node connect over a loopback address, IPv4 or IPv6. */
function missingLoopback(certificate: X509Certificate): string | undefined {
  return loopback.some((address) => certificate.checkIP(address) !== undefined) ? undefined : "127.0.0.1";
}
