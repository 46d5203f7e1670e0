import { type EndpointName, endpoints, type ResponseOf, type Snapshot } from "@k8sd/api-types";
import { type Routes, sendSync } from "./fake-daemon.ts";
import { localNode, readyCluster } from "./statuses.ts";

const at = "2026-08-21T10:00:00.000Z";
const secretsKey = { name: "k8sd-0123456789ab", created: "2026-08-21T10:00:00.000Z" };
const userToken = { id: "0a1b2c3d4e5f", user: "ann", groups: ["dev", "ops"], expires: "2026-09-20T10:00:00.000Z" };
const later = "2026-08-21T10:00:04.250Z";

const snapshot: Snapshot = {
  name: "cluster-20260821.k8s-snapshot",
  path: "/var/snap/k8s/common/snapshots/cluster-20260821.k8s-snapshot",
  bytes: 1_234_567,
  content: {
    created: at,
    cluster: "c0ffee",
    epoch: 1,
    node: "node-a",
    engine: "sqlite",
    revision: 4711,
    keys: 321,
    versions: { k8sd: "1.0.0" },
    key: "0123abcd",
  },
};

/** An answer of each endpoint that the command line calls. */
const answers: { readonly [N in EndpointName]?: ResponseOf<N> } = {
  localNode,
  nodeView: {
    status: {
      ...readyCluster,
      nodes: [
        { name: "node-a", role: "control-plane", state: "active", address: "10.0.0.1:6400" },
        { name: "w1", role: "worker", state: "active", address: "10.0.0.9", liveness: "dead", "last-contact": at },
      ],
      conditions: [
        { name: "ServicesRunning", ok: true, reason: "AllRunning", message: "7 services run", "observed-at": at },
        {
          name: "PodsHaveNameServers",
          ok: false,
          reason: "None",
          message: "no name server",
          harmless: true,
          "observed-at": at,
        },
      ],
    },
  },
  agentApiStatus: { enabled: true, address: ":9443", listening: true, defaults: ["etcd-port"] },
  setAgentApi: { enabled: true, address: ":9443", listening: true },
  revokeAgentCredentials: {},
  createAgentCredentials: { certificate: "CERTIFICATE\n", key: "KEY\n", ca: "CA\n" },
  bootstrap: { name: "node-a", address: "10.0.0.1:6400" },
  join: {},
  createJoinToken: { token: "eyJzZWNyZXQiOiIifQ==" },
  listJoinTokens: {
    tokens: [
      {
        id: "0a1b2c3d4e5f",
        role: "worker",
        name: "",
        state: "valid",
        uses: 3,
        used: 1,
        joining: 1,
        cidrs: ["10.0.0.0/8"],
        created: at,
        expires: "2026-08-22T10:00:00.000Z",
      },
    ],
  },
  revokeJoinToken: {},
  createUserKubeconfig: { kubeconfig: "kind: Config\n", token: userToken },
  oidcKubeconfig: { kubeconfig: "kind: Config\n" },
  listUserTokens: { tokens: [userToken, { id: "5f4e3d2c1b0a", user: "prometheus", groups: [] }] },
  revokeUserTokens: { tokens: [userToken] },
  createInvitation: { token: "c".repeat(32), check: "0123456789ab", addresses: ["10.0.0.1:25000", "[fd00::1]:25000"] },
  revokeInvitations: {},
  removeNode: {},
  leave: { left: ["/etc/cni/net.d"] },
  meshStatus: {
    running: true,
    replica: { epoch: 1, revision: 12 },
    peers: [
      {
        id: "w1",
        name: "w1",
        role: "worker",
        "peer-id": "12D3KooW",
        addresses: ["10.0.0.9:6401"],
        state: "dead",
        since: later,
        "last-contact": at,
        connected: false,
        problem: { reason: "tcp", detail: "connection refused" },
      },
    ],
  },
  meshLinks: { nodes: [{ name: "node-a", links: [] }] },
  recoveryPlan: {
    keeps: "node-a",
    epoch: { from: 1, to: 2 },
    members: [
      { name: "node-a", address: "10.0.0.1", self: true, log: { term: 3, index: 4711 } },
      { name: "node-b", address: "10.0.0.2", self: false },
    ],
    rejoin: ["node-b"],
    backup: "/var/snap/k8s/common/backup",
  },
  recover: { epoch: 2, backup: "/var/snap/k8s/common/backup", rejoin: ["node-b"] },
  datastoreStatus: {
    engine: "etcd",
    endpoints: ["https://127.0.0.1:2379"],
    version: "3.6.8",
    revision: 4711,
    size: 20_000_000,
    "size-in-use": 8_000_000,
    alarms: [],
    "seal-key": { id: "a1", "waiting-for": [] },
    members: [{ name: "node-a", address: "10.0.0.1", role: "voter", version: "3.6.8", leader: true }],
  },
  migrateDatastore: { from: "sqlite", to: "etcd", "paused-at": at, "pause-ms": 120 },
  certificateRequest: {
    request: "-----BEGIN CERTIFICATE REQUEST-----\nMIIB\n-----END CERTIFICATE REQUEST-----\n",
  },
  authorityRotation: { phase: "issue", "waiting-for": [], "finish-from": later, external: ["ca"] },
  rotateAuthorities: { phase: "trust", "waiting-for": ["n2"], external: ["ca"] },
  secretsStatus: {
    encryption: "on",
    key: secretsKey,
    phase: "write",
    "waiting-for": [{ node: "n2", reason: "it is joining" }],
    "external-datastore": false,
  },
  changeSecrets: {
    encryption: "on",
    key: secretsKey,
    "waiting-for": [],
    secrets: { encrypted: 12, plain: 0 },
    "external-datastore": false,
  },
  rotateSealKey: { id: "b2", "waiting-for": [] },
  createSnapshotKey: { key: "k8s-snapshot-key-1-abcdef", id: "0123abcd" },
  listSnapshots: { directory: "/var/snap/k8s/common/snapshots", snapshots: [snapshot] },
  saveSnapshot: snapshot,
  fetchSnapshot: snapshot,
  snapshotStore: {
    store: {
      url: "https://s3.example.com",
      bucket: "backups",
      prefix: "k8s/",
      region: "us-east-1",
      "access-key-id": "AKIA",
    },
  },
  setSnapshotStore: {},
  snapshotSchedule: {
    schedule: { every: 21_600e9, keep: 7, directory: "/backups", store: false, node: "node-a" },
    last: at,
    path: snapshot.path,
    next: "2026-08-21T16:00:00.000Z",
  },
  setSnapshotSchedule: {},
  planRestore: {
    mode: "in-place",
    node: "node-a",
    engine: "sqlite",
    epoch: 2,
    created: at,
    cluster: "c0ffee",
    keys: 321,
    from: { node: "node-a", engine: "sqlite", revision: 4711, epoch: 1 },
    kept: ["w1"],
    removed: [],
    backup: "/var/snap/k8s/common/backup",
  },
  restoreSnapshot: { node: "node-a", epoch: 2, backup: "/var/snap/k8s/common/backup" },
  setAddress: { name: "node-a", address: "10.0.1.1:6400", addresses: ["10.0.1.1"], peers: { w1: "" } },
  clusterConfig: {
    status: {
      network: { enabled: true, "kube-proxy-enabled": null },
      dns: { enabled: true, "cluster-domain": "cluster.local", "upstream-nameservers": ["/etc/resolv.conf"] },
      ingress: { enabled: false, "default-tls-secret": "", "enable-proxy-protocol": false },
      "load-balancer": { enabled: false, cidrs: [], "l2-mode": true, "bgp-peer-port": 179 },
      "local-storage": { enabled: false, "local-path": "/data", "reclaim-policy": "Delete", default: true },
      gateway: { enabled: false },
      "metrics-server": { enabled: true },
      annotations: { team: "storage" },
    },
    datastore: { type: "etcd" },
  },
  nodeHistory: {
    times: [1_787_306_400],
    "commit-ms": [0.4],
    "api-ms": [3],
    memory: [0.5],
    disk: [0.3],
    "unreachable-nodes": [1],
  },
  nodeVersions: { nodes: [{ name: "node-a", k8sd: "1.0.0", kubernetes: "1.36.3" }] },
  updateClusterConfig: {},
  kubeconfig: { kubeconfig: "apiVersion: v1\nkind: Config" },
  certificatesStatus: {
    // Long expired, so that the rest of their life is the same on every day.
    certificates: [
      {
        name: "apiserver",
        expires: "2020-01-01T00:00:00Z",
        "certificate-authority": "kubernetes-ca",
        "externally-managed": false,
      },
    ],
    "certificate-authorities": [{ name: "kubernetes-ca", expires: "2020-01-01T00:00:00Z", "externally-managed": true }],
  },
  refreshCertificatesRun: { "expiration-seconds": 1_893_456_000 },
  setCapiAuthToken: {},
  listOperations: {
    operations: [
      {
        id: "op-2",
        kind: "configure",
        state: "failed",
        "request-id": "r-2",
        "started-at": at,
        "finished-at": later,
        error: "cannot start kubelet",
      },
      { id: "op-1", kind: "bootstrap", state: "running", "request-id": "r-1", "started-at": at },
    ],
  },
  cancelOperation: {},
  planUpgrade: {
    k8sd: "1.1.0",
    kubernetes: "1.37.0",
    nodes: [
      { name: "node-a", role: "control-plane", k8sd: "1.0.0", kubernetes: "1.36.3" },
      { name: "w1", role: "worker", k8sd: "1.0.0", kubernetes: "1.36.3" },
    ],
    problems: [{ reason: "w1 is not ready: NodeReady: kubelet is stopped", remedy: "See 'k8s status' there." }],
  },
  upgradeStatus: {
    phase: "running",
    k8sd: "1.1.0",
    kubernetes: "1.37.0",
    reason: "w1 installs its release",
    snapshot: snapshot.path,
    nodes: [
      { name: "node-a", role: "control-plane", state: "done" },
      { name: "w1", role: "worker", state: "installing" },
    ],
  },
  applyUpgrade: {
    phase: "done",
    k8sd: "1.1.0",
    kubernetes: "1.37.0",
    nodes: [{ name: "node-a", role: "control-plane", state: "done" }],
  },
  changeUpgrade: {
    phase: "paused",
    k8sd: "1.1.0",
    kubernetes: "1.37.0",
    nodes: [
      { name: "node-a", role: "control-plane", state: "done" },
      { name: "w1", role: "worker", state: "waiting" },
    ],
  },
  abortUpgrade: {
    phase: "aborted",
    k8sd: "1.1.0",
    kubernetes: "1.37.0",
    nodes: [{ name: "node-a", role: "control-plane", state: "waiting" }],
  },
  listImages: {
    archives: [
      {
        id: "op-1",
        name: "shop.tar",
        bytes: 12_345_678,
        images: ["registry.example/shop/cart:2", "registry.example/shop/web:2"],
        replaced: ["registry.example/shop/web:2"],
        imported: "2026-08-21T09:30:00.000Z",
        nodes: [
          { name: "node-a", state: "imported" },
          { name: "w1", state: "failed", reason: "cannot fetch images: no space" },
          { name: "w2", state: "away" },
        ],
      },
    ],
  },
  importImages: {
    archives: [{ id: "op-1", name: "shop.tar", bytes: 12_345_678, images: ["registry.example/shop/web:2"] }],
  },
  removeImages: {},
  imageArchive: "",
  reportImages: { archives: [] },
  securityCheck: {
    benchmark: "CIS Kubernetes Benchmark 1.12",
    node: "n1",
    checks: [
      { id: "1.2.8", title: "RBAC is on", scored: true, status: "pass", detail: "Node,RBAC", fix: [] },
      {
        id: "1.4.2",
        title: "kube-scheduler listens only on loopback",
        scored: true,
        status: "fail",
        detail: "--bind-address is not set",
        fix: ["sudo k8s set security.profile=cis"],
      },
    ],
    notes: [],
  },
  audit: {
    entries: [
      {
        at,
        actor: "root",
        action: "cluster.configure",
        outcome: "ok",
        details: { keys: "dns.enabled", source: "unix" },
      },
    ],
  },
};

/** Routes of a fake daemon for all of these endpoints. `{id}` is "op-1". */
export function routesOf(changes: typeof answers = {}): Routes {
  return Object.fromEntries(
    Object.entries({ ...answers, ...changes }).map(([name, answer]) => {
      const { method, path } = endpoints[name as EndpointName];
      return [`${method} ${path.replace("{id}", "op-1")}`, (_request, response) => sendSync(response, answer)];
    }),
  );
}
