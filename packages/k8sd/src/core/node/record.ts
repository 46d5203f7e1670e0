import type { DatastoreSpec, NodeSpec, Role, Signing } from "../components/component.ts";
import type { ClusterConfig, NodeConfig } from "../config/types.ts";
import type { FirewallBackend } from "../host/firewall-backend.ts";
import type { RecoveryRecord } from "../ledger/records.ts";
import type { NodeIdentity } from "../node-db/identity.ts";

/**
 * A node's stored inputs. Its `NodeSpec` is computed from them, the cluster's configuration and the machine
 * (`spec.ts`).
 */
export interface NodeRecord {
  readonly nodeId: string;
  readonly clusterId: string;
  /** Never changes, because Kubernetes and etcd identify the node by it. */
  readonly name: string;
  /** Hostname of the machine at the time of the node's certificates. */
  readonly hostname: string;
  readonly role: Role;
  /** The primary address first; at most one per IP family. */
  readonly addresses: readonly string[];
  /** `ip:port` of k8sd's HTTPS listener. */
  readonly k8sdAddress: string;
  /** The node's Pod ranges (built-in network). */
  readonly nodePodCidrs: readonly string[];
  /** Chosen when the machine became a node; iptables when absent. */
  readonly firewall?: FirewallBackend | undefined;
  readonly datastore: DatastoreSpec;
  /** The CA keys on this node. */
  readonly signing: Signing;
  /** The cluster's configuration that this node applied last. */
  readonly config: ClusterConfig;
  /** The node's own configuration. Certificates are stored as files. */
  readonly nodeConfig: Omit<NodeConfig, "certificates">;
  /** False when only k8sd and its datastore run, without the Kubernetes programs. */
  readonly kubernetes: boolean;
  /** Epoch of this node's copy of the data; 1 when absent. */
  readonly epoch?: number;
  /** The recovery that began this epoch; absent in the first. */
  readonly recovery?: RecoveryRecord;
  /** Counts this node's memberships in the cluster; 1 when absent. */
  readonly incarnation?: number;
  /** Recorded when the node has its address for the first time. */
  readonly home?: Home | undefined;
  /** IDs of recoveries that this node does not follow, because its own side kept working. */
  readonly declined?: readonly string[];
  /** Set from `k8s stop` until `k8s start`. */
  readonly stopped?: true | undefined;
  /** How a joined node reaches the cluster without its datastore. */
  readonly via?: {
    /** SHA-256 of the cluster's certificate (DER), lower-case hex. */
    readonly fingerprint: string;
    /** `ip:port` of the control planes at the time of the join. */
    readonly addresses: readonly string[];
    /** The same with their public addresses. */
    readonly fallbacks?: readonly string[];
    /** `ip:port` of the API servers at the time of the join. */
    readonly apiServers: readonly string[];
    /** The same with their public addresses. */
    readonly apiServerFallbacks?: readonly string[];
  };
}

/** Where an administrator put a node. It returns there when it had to move by itself. */
export interface Home {
  /** Absent when the interface is not known. */
  readonly nic?: string;
  /** The node's addresses with their prefix lengths, the primary one first: "10.0.0.5/24". */
  readonly addresses: readonly string[];
}

/** The node of this daemon: its record and the spec computed from it. */
export interface LocalNode extends NodeRecord {
  /** No component is rendered from these addresses. Only control planes have `virtualIp`. */
  readonly spec: NodeSpec & Pick<NodeConfig, "publicAddress"> & { readonly virtualIp?: string };
}

/** The user's command, to complete an error that begins with "cannot". */
export function purposeOf({ via }: Pick<LocalNode, "via">): string {
  return via === undefined ? "bootstrap this node" : "join with this node";
}

/** The datastore service of this node; undefined for an external datastore. */
export function datastoreService(spec: NodeSpec): string | undefined {
  switch (spec.datastore.engine) {
    case "sqlite":
    case "postgres":
      return "k8s-datastore";
    case "etcd":
      return "etcd";
    case "external":
      return undefined;
  }
}

/** The node's services in stages. Each stage starts when the services of the previous one are ready. */
export function serviceStages(input: LocalNode): readonly (readonly string[])[] {
  const kubeProxy = input.spec.network.kubeProxyEnabled ? ["kube-proxy"] : [];
  const ofPods = [...(input.spec.isFenced ? ["k8s-fence"] : []), "kubelet", ...kubeProxy];
  if (input.spec.role === "worker") {
    return input.kubernetes ? [["containerd", "k8s-apiserver-proxy"], ofPods] : [];
  }
  const datastore = datastoreService(input.spec);
  const stages = [
    datastore === undefined ? [] : [datastore],
    ...(input.kubernetes
      ? [
          // containerd depends on no other service, so it starts while kube-apiserver loads.
          ["kube-apiserver", "containerd"],
          ["kube-controller-manager", "kube-scheduler", ...ofPods],
        ]
      : []),
  ];
  return stages.filter((stage) => stage.length > 0);
}

export type Self = NodeIdentity<LocalNode>;
