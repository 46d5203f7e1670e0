import { basename, dirname, join } from "node:path";

export interface PathsOptions {
  /** Prefix of every path outside the snap, "/" on a real host. With two roots, two daemons run on one machine. */
  readonly root: string;
  /** Read-only programs and resources: `$SNAP`. */
  readonly snap: string;
  /** State of the node: `$SNAP_COMMON`. `root` is not put before it; tests pass a path below their root. */
  readonly snapCommon: string;
  /** Directory above containerd's own directories; default: `root`. */
  readonly containerdBase?: string | undefined;
  /** The daemon's state; default: `var/lib/k8sd/state` below `snapCommon`. */
  readonly state?: string | undefined;
}

/** The package's program and state directories, from the variables that snapd sets. */
export function snapDirectories(env: NodeJS.ProcessEnv): Pick<PathsOptions, "snap" | "snapCommon"> {
  return { snap: stableSnap(env) ?? "/snap/k8s/current", snapCommon: env.SNAP_COMMON ?? "/var/snap/k8s/common" };
}

/** `$SNAP` names one revision, which a refresh replaces. Files that we write name `current`, which stays valid. */
function stableSnap({ SNAP: snap, SNAP_REVISION: revision }: NodeJS.ProcessEnv): string | undefined {
  return snap !== undefined && basename(snap) === revision ? join(dirname(snap), "current") : snap;
}

/** Every path that the daemon reads or writes, in the contract's layout (`docs/reference/files.md`). No other module joins host paths. */
export type Paths = ReturnType<typeof createPaths>;

export function createPaths(options: PathsOptions) {
  const { root, snap, snapCommon } = options;
  const containerdBase = options.containerdBase ?? root;
  const state = options.state ?? join(snapCommon, "var/lib/k8sd/state");
  const kubernetes = join(root, "etc/kubernetes");
  const pki = join(kubernetes, "pki");
  const args = join(snapCommon, "args");
  const lock = join(snapCommon, "lock");
  return {
    root,
    snap,
    snapCommon,
    bin: join(snap, "bin"),
    /** Starts a service with the arguments of its argument file; no shell reads the values. */
    runService: join(snap, "bin/run-service"),
    /** Type definitions that features bring to the Kubernetes API. */
    manifests: join(snap, "manifests"),
    /** Ready-made files for arguments of the components. */
    configurations: join(snap, "etc/configurations"),

    state,
    controlSocket: join(state, "control.socket"),
    nodeDb: join(state, "node.db"),
    /** Second copies of what the node cannot get from anywhere else. */
    spare: join(state, "spare"),
    /** The node's identity: generated once and kept as long as the state. */
    nodeKey: join(state, "node.key"),
    clusterCert: join(state, "cluster.crt"),
    clusterKey: join(state, "cluster.key"),
    /** Identifies this node to other members. */
    serverCert: join(state, "server.crt"),
    serverKey: join(state, "server.key"),
    /** The cluster's CA keys, sealed. */
    clusterSecrets: join(state, "cluster-secrets.sealed"),
    /** Opens what is sealed in the datastore, and is never stored there. */
    sealKey: join(state, "seal.key"),
    /** kube-apiserver's keys for Secret objects. */
    encryptionConfig: join(state, "encryption-config.yaml"),
    /** Removed nodes and revoked tokens, which a restore must not bring back. */
    revocations: join(state, "revocations.json"),
    /** Identifies k8sd to the datastore. */
    datastoreClientCert: join(state, "datastore-client.crt"),
    datastoreClientKey: join(state, "datastore-client.key"),
    /** URL of the PostgreSQL database with the cluster's data; may contain a password. */
    datastoreUrl: join(state, "datastore-url"),
    /** The name servers that kubelet gives to Pods. */
    resolvConf: join(state, "resolv.conf"),
    /** Exists only while WireGuard reads it, because it contains a key. Ubuntu's AppArmor lets `wg` read only this directory. */
    wireguardConfig: join(root, "etc/wireguard/k8sd-wireguard.conf"),
    /** Exist while the cluster has a virtual IP. Those in /run must not outlast a reboot. */
    keepalived: {
      config: join(state, "keepalived.conf"),
      health: join(root, "run/k8sd-keepalived.health"),
      heartbeat: join(root, "run/k8sd-keepalived.heartbeat"),
      pid: join(root, "run/k8sd-keepalived.pid"),
      vrrpPid: join(root, "run/k8sd-keepalived-vrrp.pid"),
    },
    /** The name servers that CoreDNS asks on this node, as a part of its configuration. Pods may read the directory. */
    dnsForward: join(snapCommon, "var/lib/k8sd/dns/forward.conf"),
    datastore: join(snapCommon, "var/lib/k8s-datastore"),
    etcd: join(snapCommon, "var/lib/etcd"),

    args,
    confD: join(args, "conf.d"),
    authTokenWebhook: join(args, "conf.d/auth-token-webhook.conf"),
    authenticationConfig: join(args, "conf.d/k8sd-authentication.yaml"),
    authorizationConfig: join(args, "conf.d/authorization.yaml"),
    authorizationWebhook: join(args, "conf.d/authorization-webhook.conf"),
    auditPolicy: join(args, "conf.d/k8sd-audit-policy.yaml"),
    auditLogs: join(snapCommon, "var/log/audit"),
    /** Records which settings k8sd wrote into the files of each service; the others are the user's. */
    appliedArgs: join(lock, "applied-args"),
    /** Written by `run-service`: the settings that each service was started with. */
    startedArgs: join(lock, "started-args"),
    lock,
    /** While it exists, `run-service` lets a datastore start without data. */
    newDatastoreMark: join(lock, "new-datastore"),
    /** State of `k8s-fence`. `run-service` holds kubelet back while `armed` exists and `permit` does not. */
    fence: {
      armed: join(lock, "fence-armed"),
      permit: join(root, "run/k8s-fence/permit"),
      watchdog: join(root, "run/k8s-fence/watchdog"),
      servers: join(root, "run/k8s-fence/servers"),
      refusal: join(root, "run/k8s-fence/refusal"),
      unmounting: join(root, "run/k8s-fence/unmounting"),
    },
    workerMark: join(lock, "worker"),
    nodeToken: join(snapCommon, "node-token"),
    rawfileStorage: join(snapCommon, "rawfile-storage"),

    kubernetes,
    kubeconfig: {
      admin: join(kubernetes, "admin.conf"),
      controller: join(kubernetes, "controller.conf"),
      scheduler: join(kubernetes, "scheduler.conf"),
      proxy: join(kubernetes, "proxy.conf"),
      kubelet: join(kubernetes, "kubelet.conf"),
    },
    pki,
    etcdPki: join(pki, "etcd"),

    kubeletRoot: join(root, "var/lib/kubelet"),
    kubeletConfig: join(args, "conf.d/kubelet.yaml"),
    cniConf: join(root, "etc/cni/net.d"),
    cniBin: join(root, "opt/cni/bin"),
    cniState: join(root, "var/lib/cni"),
    podLogs: join(root, "var/log/pods"),
    containerLogs: join(root, "var/log/containers"),
    containerd: {
      base: containerdBase,
      configDir: join(containerdBase, "etc/containerd"),
      config: join(containerdBase, "etc/containerd/config.toml"),
      confD: join(containerdBase, "etc/containerd/conf.d"),
      hostsD: join(containerdBase, "etc/containerd/hosts.d"),
      rootDir: join(containerdBase, "var/lib/containerd"),
      stateDir: join(containerdBase, "run/containerd"),
      /** containerd's default, whatever `containerdBase` is. */
      optDir: join(root, "opt/containerd"),
      nriDir: join(root, "run/nri"),
      socket: join(containerdBase, "run/containerd/containerd.sock"),
    },
    sysctlD: join(root, "etc/sysctl.d"),
    modulesLoadD: join(root, "etc/modules-load.d"),
    firewalldPolicies: join(root, "etc/firewalld/policies"),
    networkManagerConfig: join(root, "etc/NetworkManager/conf.d/k8sd.conf"),
    systemdUnits: join(root, "etc/systemd/system"),
    /** Layers, process records and logs of the `supervisor` service manager. */
    supervisor: {
      layers: join(snapCommon, "layers"),
      processes: join(lock, "processes"),
      logs: join(snapCommon, "var/log/services"),
    },
    /** A snap waits here for `k8s upgrade`. */
    waitingSnaps: join(snapCommon, "releases"),
    /** Default directory for snapshots of the cluster. */
    snapshots: join(snapCommon, "snapshots"),
    /** Archives that k8sd imports into containerd, for hosts without a registry. */
    images: join(snapCommon, "images"),
    /** Archives that all nodes of the cluster import. */
    sharedImages: join(snapCommon, "images/shared"),
    /** Records the images of each imported archive. */
    importedImages: join(lock, "imported-images.json"),
  } as const;
}
