import { hostPort } from "@k8sd/lib/address.ts";
import { parseCidrs } from "@k8sd/lib/ip.ts";
import type { DatastoreSpec, NodeSpec } from "../components/component.ts";
import { defaultPauseImage } from "../components/pause-image.ts";
import { virtualIpOf } from "../config/api-addresses.ts";
import { clusterArguments } from "../config/arguments.ts";
import { applyDefaults } from "../config/defaults.ts";
import { failoverLevel } from "../config/failover.ts";
import type { ResolvedClusterConfig } from "../config/types.ts";
import { isPostgresUrl, withoutPassword } from "../datastore/external/postgres-url.ts";
import type { Host } from "../host/host.ts";
import { createPaths, type Paths } from "../host/paths.ts";
import { isBehindNat } from "../ledger/behind-nat.ts";
import type { SuppliedPki } from "../pki/supplied.ts";
import type { NodeContext } from "./context.ts";
import type { LocalNode, NodeRecord } from "./record.ts";

/** Facts about the host that a node's spec depends on besides its record. */
export type NodeFacts = Pick<NodeSpec, "paths" | "loopback" | "cgroups" | "machine">;

export function nodeFacts({ host, machine }: Pick<PrepareDeps, "host" | "machine">): NodeFacts {
  return {
    paths: host.paths,
    // Looked up at each use: a machine may get its addresses after k8sd has started.
    get loopback() {
      return loopbackOf(host);
    },
    cgroups: host.cgroups,
    machine,
  };
}

/** Computes a node's spec. A pure function: equal inputs give equal files and arguments. */
export function describeNode<R extends NodeRecord>(record: R, facts: NodeFacts): R & LocalNode {
  return { ...record, spec: createNodeSpec(record, facts) };
}

/** Returns the same node with other inputs. */
export function changeNode<N extends LocalNode>(node: N, changes: Partial<NodeRecord>): N {
  return describeNode({ ...node, ...changes }, node.spec);
}

function createNodeSpec(record: NodeRecord, facts: NodeFacts): LocalNode["spec"] {
  const { role, nodeConfig } = record;
  const config = applyDefaults(record.config);
  const datastore = withServers(record, config);
  const isLone = role === "control-plane" && datastore.engine === "sqlite";
  const virtualIp = role === "control-plane" ? virtualIpOf(config) : undefined;
  return {
    name: record.name,
    hostname: record.hostname,
    role,
    addresses: record.addresses,
    loopback: facts.loopback,
    k8sdAddress: record.k8sdAddress,
    ...(nodeConfig.publicAddress !== undefined && { publicAddress: nodeConfig.publicAddress }),
    ...(virtualIp !== undefined && { virtualIp }),
    ...(isBehindNat({ ...record, podCidrs: record.nodePodCidrs }) && { behindNat: true }),
    paths: nodePaths(facts.paths, record),
    cgroups: facts.cgroups,
    network: {
      builtIn: config.network.enabled,
      podCidrs: cidrTexts(config.network["pod-cidr"]),
      serviceCidrs: cidrTexts(config.network["service-cidr"]),
      nodePodCidrs: record.nodePodCidrs,
      // The built-in network needs kube-proxy for Services; the setting applies to other networks.
      kubeProxyEnabled: config.network.enabled || config.network["kube-proxy-enabled"],
      ...(record.firewall && { firewall: record.firewall }),
    },
    securePort: config.apiserver.port,
    authorizationMode: config.apiserver["authorization-mode"],
    ...(role === "control-plane" && config.oidc.issuer !== "" ? { oidc: config.oidc } : {}),
    ...(config.apiserver["encrypt-secrets"] === true && { encryptsSecrets: true }),
    ...(failoverLevel(config) === "fenced" && { isFenced: true }),
    ...(isLone && config.apiserver["skip-elections"] === true && { skipsElections: true }),
    datastore,
    signing: record.signing,
    kubelet: {
      clusterDomain: config.kubelet["cluster-domain"],
      clusterDns: config.kubelet["cluster-dns"],
      // An empty text removes the setting.
      cloudProvider: config.kubelet["cloud-provider"] || undefined,
      taints: role === "control-plane" ? (config.kubelet["control-plane-taints"] ?? []) : [],
    },
    security: config.security,
    extraArgs: mergeExtraArgs(clusterArguments(config), definedOnly(nodeConfig.extraArgs)),
    extraConfigFiles: nodeConfig.extraFiles,
    extraContainerdConfig: nodeConfig.containerdConfig,
    pauseImage: defaultPauseImage,
    machine: facts.machine,
  };
}

/** Merges the node's own arguments over those of the whole cluster. */
function mergeExtraArgs(cluster: NodeSpec["extraArgs"], own: NodeSpec["extraArgs"]): NodeSpec["extraArgs"] {
  const services = new Set([...Object.keys(cluster), ...Object.keys(own)]);
  return Object.fromEntries([...services].map((service) => [service, { ...cluster[service], ...own[service] }]));
}

/** The host's paths with the containerd directory of the node's configuration. */
export function nodePaths(
  { root, snap, snapCommon, state }: Paths,
  { nodeConfig }: Pick<NodeRecord, "nodeConfig">,
): Paths {
  return createPaths({ root, snap, snapCommon, state, containerdBase: nodeConfig.containerdBaseDir });
}

/** The host with the paths of a node, whose containerd may have a directory of its own. */
export function withPathsOf(
  { spec }: Pick<LocalNode, "spec">,
  { run }: Pick<Host, "run">,
): Pick<Host, "paths" | "run"> {
  return { paths: spec.paths, run };
}

/** The cluster's configuration has the servers of an external etcd, and its certificates once they were changed. */
function withServers({ datastore, role }: NodeRecord, config: ResolvedClusterConfig): DatastoreSpec {
  if (datastore.engine !== "external" || role === "worker") return datastore;
  const { "external-servers": servers = [], "external-access": access } = config.datastore;
  return {
    ...datastore,
    ...(servers.length === 0 ? {} : { endpoints: servers }),
    ...(access && { access: access.id, ca: access.ca, clientCertificate: access["client-certificate"] }),
  };
}

export function newDatastore(
  { name, addresses, config }: Pick<NodeRecord, "name" | "addresses"> & { readonly config: ResolvedClusterConfig },
  loopback: string,
): DatastoreSpec {
  const { type, "etcd-port": clientPort, "etcd-peer-port": peerPort } = config.datastore;
  const endpoints = [`https://${hostPort(loopback, clientPort)}`];
  const [address = loopback] = addresses;
  switch (type) {
    case "external":
      if (isPostgresUrl(config.datastore["external-servers"]?.[0] ?? "")) {
        const server = withoutPassword(config.datastore["external-servers"]?.[0] ?? "");
        return { engine: "postgres", endpoints, clientPort, server };
      }
      return {
        engine: "external",
        endpoints: config.datastore["external-servers"] ?? [],
        ca: config.datastore["external-ca-crt"] !== undefined,
        clientCertificate: config.datastore["external-client-crt"] !== undefined,
      };
    case "etcd":
      return {
        engine: "etcd",
        endpoints,
        clientPort,
        peerPort,
        initialCluster: { state: "new", peers: { [name]: `https://${hostPort(address, peerPort)}` } },
      };
    default:
      return { engine: "sqlite", endpoints, clientPort };
  }
}

export function loopbackOf(host: Host): string {
  const internal = host.interfaces().flatMap((nic) => nic.addresses.filter((address) => address.internal));
  return internal.some(({ family }) => family === 4) || internal.length === 0 ? "127.0.0.1" : "::1";
}

export function cidrTexts(text: string): readonly string[] {
  return parseCidrs(text).map((part) => part.text);
}

export function definedOnly<T>(values: Readonly<Record<string, T | undefined>>): Record<string, T> {
  return Object.fromEntries(Object.entries(values).filter((entry): entry is [string, T] => entry[1] !== undefined));
}

/** Selects the certificates and keys of a configuration. */
export function suppliedPki(config: object): SuppliedPki {
  return Object.fromEntries(Object.entries(config).filter(([key]) => /-(crt|key)$/.test(key)));
}

export interface PrepareDeps extends Pick<NodeContext, "host" | "machine" | "kubernetes"> {
  /** ID of this node. */
  readonly nodeId: string;
  /** Milliseconds since the Unix epoch. */
  readonly now: number;
}
