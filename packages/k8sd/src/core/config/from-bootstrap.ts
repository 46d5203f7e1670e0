import type { BootstrapConfig, ControlPlaneJoinConfig, WorkerJoinConfig } from "@k8sd/api-types";
import { defined } from "./defaults.ts";
import { nodeProblems } from "./node-config.ts";
import { type Problem, problem, throwProblems } from "./problems.ts";
import { normalizePublicAddress } from "./public-address.ts";
import { type ClusterConfig, clusterConfig, datastoreTypes, type NodeConfig, nodeServices } from "./types.ts";
import { storedForm, userFacingProblems } from "./user-facing.ts";

interface Bootstrap {
  readonly cluster: ClusterConfig;
  readonly node: NodeConfig;
}

/** Splits a bootstrap file into the cluster's and the node's configuration, without defaults. */
export function fromBootstrap(bootstrap: BootstrapConfig): Bootstrap {
  const { problems, ...parts } = splitBootstrap(bootstrap);
  throwProblems(problems);
  return parts;
}

/** Returns the problems instead of throwing them. */
export function splitBootstrap(bootstrap: BootstrapConfig): Bootstrap & { readonly problems: readonly Problem[] } {
  const given = bootstrap["cluster-config"] ?? {};
  const user = storedForm(given);
  const taints = bootstrap["control-plane-taints"];
  const cluster: ClusterConfig = {
    ...user,
    certificates: defined({
      "ca-crt": bootstrap["ca-crt"],
      "ca-key": bootstrap["ca-key"],
      "client-ca-crt": bootstrap["client-ca-crt"],
      "client-ca-key": bootstrap["client-ca-key"],
      "front-proxy-ca-crt": bootstrap["front-proxy-ca-crt"],
      "front-proxy-ca-key": bootstrap["front-proxy-ca-key"],
      "service-account-key": bootstrap["service-account-key"],
      "apiserver-to-kubelet-client-crt": bootstrap["apiserver-kubelet-client-crt"],
      "apiserver-to-kubelet-client-key": bootstrap["apiserver-kubelet-client-key"],
      "admin-client-crt": bootstrap["admin-client-crt"],
      "admin-client-key": bootstrap["admin-client-key"],
    }),
    datastore: defined({
      type: bootstrap["datastore-type"],
      "external-servers": bootstrap["datastore-servers"],
      "external-ca-crt": bootstrap["datastore-ca-crt"],
      "external-client-crt": bootstrap["datastore-client-crt"],
      "external-client-key": bootstrap["datastore-client-key"],
      "etcd-ca-crt": bootstrap["etcd-ca-crt"],
      "etcd-ca-key": bootstrap["etcd-ca-key"],
      "etcd-apiserver-client-crt": bootstrap["etcd-apiserver-client-crt"],
      "etcd-apiserver-client-key": bootstrap["etcd-apiserver-client-key"],
      "etcd-port": bootstrap["etcd-port"],
      "etcd-peer-port": bootstrap["etcd-peer-port"],
    }),
    apiserver: defined({
      port: bootstrap["secure-port"],
      "authorization-mode": bootstrap["disable-rbac"] ? "AlwaysAllow" : undefined,
    }),
    kubelet: { ...user.kubelet, ...(taints?.length ? { "control-plane-taints": taints } : {}) },
    network: {
      ...user.network,
      ...defined({ "pod-cidr": bootstrap["pod-cidr"], "service-cidr": bootstrap["service-cidr"] }),
    },
  };
  const node = toNodeConfig(bootstrap);
  const problems = [...datastoreProblems(bootstrap), ...userFacingProblems(given), ...nodeProblems(node)];
  return { cluster: withoutEmpty(cluster), node, problems };
}

/** Removes empty texts and zeros, so that defaults apply. */
function withoutEmpty({ annotations, ...sections }: ClusterConfig): ClusterConfig {
  const chosen = Object.entries(sections).map(([name, section]) => [
    name,
    Object.fromEntries(Object.entries(section).filter(([, value]) => value !== "" && value !== 0)),
  ]);
  return clusterConfig.parse({ ...Object.fromEntries(chosen), annotations });
}

/** Certificates of this node alone. Those of the cluster are stored in its configuration. */
const nodeCertificates = [
  "etcd-server",
  "etcd-peer",
  "front-proxy-client",
  "kube-proxy-client",
  "kube-scheduler-client",
  "kube-controller-manager-client",
  "apiserver",
  "kubelet",
  "kubelet-client",
] as const;

/** The settings of a single node, in bootstrap and join files. */
export type NodePart = ControlPlaneJoinConfig & WorkerJoinConfig;

function toNodeConfig(bootstrap: NodePart): NodeConfig {
  const pairs = nodeCertificates.flatMap((name) => [`${name}-crt`, `${name}-key`] as const);
  const args = Object.fromEntries(
    nodeServices.map((service) => [service, withDashes(bootstrap[`extra-node-${service}-args`])]),
  );
  return {
    publicAddress: normalizePublicAddress(bootstrap["public-address"] ?? ""),
    extraSans: bootstrap["extra-sans"] ?? [],
    disableSystemTuning: bootstrap["disable-system-tuning"] ?? false,
    containerdBaseDir: bootstrap["containerd-base-dir"] || undefined,
    extraFiles: bootstrap["extra-node-config-files"] ?? {},
    extraArgs: defined(args),
    containerdConfig: bootstrap["extra-node-containerd-config"] ?? {},
    certificates: Object.fromEntries(
      pairs.flatMap((key) => (bootstrap[key] === undefined ? [] : [[key, bootstrap[key]]])),
    ),
  };
}

type Flags = Readonly<Record<string, string | null>>;

/** Adds the dashes to flags that are written without them, such as `max-pods`. */
function withDashes(flags: Flags | undefined): Flags | undefined {
  if (flags === undefined) return undefined;
  return Object.fromEntries(
    Object.entries(flags).map(([name, value]) => [name.trim().replace(/^(?=[A-Za-z0-9])/, "--"), value]),
  );
}

/** Reads the node's configuration from a join file. */
export function fromJoin(config: NodePart): NodeConfig {
  throwProblems(joinProblems(config));
  return toNodeConfig(config);
}

export function joinProblems(config: NodePart): readonly Problem[] {
  return nodeProblems(toNodeConfig(config));
}

/** Checks which keys the datastore type allows. etcd's ports are allowed for `sqlite`, which can move to etcd later. */
function datastoreProblems(bootstrap: BootstrapConfig): readonly Problem[] {
  const type = bootstrap["datastore-type"] || "sqlite";
  const quoted = JSON.stringify(type);
  if (!(datastoreTypes as readonly string[]).includes(type)) {
    const remedy = `Use one of ${datastoreTypes.join(", ")}.`;
    return [problem("datastore-type", `unknown datastore type specified in bootstrap config ${quoted}`, remedy)];
  }
  if (type === "external") {
    const servers = bootstrap["datastore-servers"]?.length
      ? []
      : [
          problem(
            "datastore-servers",
            "datastore type is external but no datastore servers were set",
            "List the client URLs of the etcd cluster in datastore-servers.",
          ),
        ];
    const ports = (["etcd-peer-port", "etcd-port"] as const)
      .filter((key) => bootstrap[key])
      .map((key) =>
        problem(key, `${key} needs datastore-type to be etcd`, `Remove ${key} or set datastore-type: etcd.`),
      );
    return [...servers, ...ports];
  }
  return (["datastore-servers", "datastore-ca-crt", "datastore-client-crt", "datastore-client-key"] as const)
    .filter((key) => bootstrap[key]?.length)
    .map((key) =>
      problem(
        key,
        `${key} needs datastore-type to be external, not ${quoted}`,
        `Remove ${key} or set datastore-type: external.`,
      ),
    );
}
