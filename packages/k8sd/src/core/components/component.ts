import type { FirewallBackend } from "../host/firewall-backend.ts";
import type { Paths } from "../host/paths.ts";
import type { ServiceSpec } from "../host/services/service-manager.ts";
import type { NodeRole } from "../pki/node-identity.ts";

export type Role = NodeRole;

/** Everything from which the components of a node are rendered. Plain data: rendering is a pure function of it. */
export interface NodeSpec {
  readonly name: string;
  /** Host name of the machine when it differs from the node name. */
  readonly hostname: string;
  readonly role: Role;
  /** The primary address first; at most one per IP family. */
  readonly addresses: readonly string[];
  /** "127.0.0.1", or "::1" on a host without IPv4. */
  readonly loopback: string;
  /** `ip:port` of k8sd's HTTPS listener. */
  readonly k8sdAddress: string;
  /** Set on a worker that accepts no connections. Its addresses are inside WireGuard. */
  readonly behindNat?: true;
  readonly paths: Paths;
  readonly cgroups: "v1" | "v2" | "hybrid";
  readonly network: {
    /** False when the user brings another network. */
    readonly builtIn: boolean;
    readonly podCidrs: readonly string[];
    readonly serviceCidrs: readonly string[];
    /** The node's Pod ranges (built-in network); empty until they are known. */
    readonly nodePodCidrs: readonly string[];
    readonly kubeProxyEnabled: boolean;
    /** iptables when absent. */
    readonly firewall?: FirewallBackend;
  };
  readonly securePort: number;
  readonly authorizationMode: string;
  /** Absent on workers and without a provider. */
  readonly oidc?: OidcSpec;
  /** Set when k8sd has keys for the cluster's Secret objects. */
  readonly encryptsSecrets?: true;
  /** Set when the node stops its Pods without its cluster. */
  readonly isFenced?: true;
  /** Set when no second control plane can exist, and the cluster allows it. */
  readonly skipsElections?: true;
  readonly datastore: DatastoreSpec;
  /** The CA keys on this node, with which kube-controller-manager can sign. */
  readonly signing: Signing;
  readonly kubelet: {
    readonly clusterDomain: string;
    readonly clusterDns: string | undefined;
    readonly cloudProvider: string | undefined;
    readonly taints: readonly string[];
  };
  readonly security: SecuritySpec;
  /** The user's extra arguments by component: a value sets, null deletes. */
  readonly extraArgs: Readonly<Record<string, Readonly<Record<string, string | null>>>>;
  /** The user's files by name, for arguments that refer to them. */
  readonly extraConfigFiles: Readonly<Record<string, string>>;
  /** Merged over the rendered containerd configuration. */
  readonly extraContainerdConfig: Readonly<Record<string, unknown>>;
  /** Image of the Pod sandbox. */
  readonly pauseImage: string;
  /** Read by `inspectMachine`. */
  readonly machine: MachineFacts;
}

/** The `oidc` keys of the cluster's configuration. */
export interface OidcSpec {
  readonly issuer: string;
  readonly "client-id": string;
  readonly ca: string;
  readonly "username-claim": string;
  readonly "username-prefix": string;
  readonly "groups-claim": string;
  readonly "groups-prefix": string;
  readonly "required-claims": readonly string[];
}

/** The `security` keys of the cluster's configuration. */
export interface SecuritySpec {
  readonly "reserve-resources": boolean;
  readonly "limit-pod-pids": boolean;
  readonly "deny-external-ips": boolean;
  readonly "audit-log": boolean;
  readonly profile: string;
}

export interface Signing {
  readonly ca: boolean;
  readonly clientCa: boolean;
  /**
   * True when the files with the CA certificates have several of them. kube-controller-manager accepts only one, so the certificate
   * that signs is in a file of its own.
   */
  readonly separate?: boolean;
}

export type DatastoreSpec =
  /** k8s-datastore over SQLite on this node. */
  | { readonly engine: "sqlite"; readonly endpoints: readonly string[]; readonly clientPort: number }
  | {
      readonly engine: "etcd";
      readonly endpoints: readonly string[];
      readonly clientPort: number;
      readonly peerPort: number;
      /** Peer URLs by member name, this node's included. etcd reads them only while it has no data. */
      readonly initialCluster: { readonly state: "new" | "existing"; readonly peers: Readonly<Record<string, string>> };
    }
  | {
      /** k8s-datastore on this node over a PostgreSQL database that all control planes share. */
      readonly engine: "postgres";
      readonly endpoints: readonly string[];
      readonly clientPort: number;
      /** URL of the database, without the password. */
      readonly server: string;
    }
  | {
      readonly engine: "external";
      readonly endpoints: readonly string[];
      readonly ca: boolean;
      readonly clientCertificate: boolean;
      /** ID of the certificates and the key; absent for those of the bootstrap. */
      readonly access?: string;
    };

/** Facts about the machine that determine arguments and configuration. Those that change are looked up at each use. */
export interface MachineFacts {
  /** True when systemd manages the control groups, so that runc and kubelet have to use it. */
  readonly systemd: boolean;
  readonly appArmor: boolean;
  /** False without CAP_SYS_RESOURCE (nested containers), where runc cannot lower an oom_score_adj. */
  readonly oomScoreAdjustable: boolean;
  /**
   * False where the conntrack sysctls are read-only (containers), which would end kube-proxy at its first write, and until
   * the kernel module is loaded.
   */
  readonly conntrackWritable: boolean;
  /** As kubelet measures it, at the start of k8sd; 0 for an unknown figure. */
  readonly size: {
    readonly memoryBytes: number;
    readonly cpus: number;
    /** The kernel's limit of processes and threads. */
    readonly tasks: number;
  };
  /** Largest packet of the interface with this address. */
  readonly mtus: Readonly<Record<string, number>>;
}

export interface DirectorySpec {
  readonly path: string;
  /** Mode of a directory that k8sd creates. */
  readonly mode: number;
  /** True if only the node's programs write there, so that all of its content goes with the node. */
  readonly own?: boolean;
}

export interface RenderedComponent {
  readonly service: ServiceSpec;
  /** Directories that the process needs. */
  readonly directories: readonly DirectorySpec[];
}

/** One managed process. Everything but `ready` is a pure function. */
export interface ComponentSpec {
  readonly name: string;
  wanted(node: NodeSpec): boolean;
  render(node: NodeSpec): RenderedComponent;
  /** Resolves when the process serves requests; rejects with the reason after a deadline. */
  ready(node: NodeSpec, signal: AbortSignal): Promise<void>;
}
