import { copyFile } from "node:fs/promises";
import { join, resolve } from "node:path";
import { setTimeout as delay } from "node:timers/promises";
import { callDaemon, type Host } from "./checkout.mts";
import { prolongTokens } from "./long-lived.mts";

/** Facts about a node that a test cannot read from its disk. */
export interface Known {
  readonly address: string;
  readonly authToken?: string;
  readonly capiToken?: string;
  readonly joinToken?: string;
  readonly datastoreUrl?: string;
  /** The released daemon's answers to GET requests, by path. */
  readonly answers: Readonly<Record<string, unknown>>;
}

export const common = "/var/snap/k8s/common";

/** All values differ from the defaults, so that a test notices lost values. */
const bootstrapConfig = `pod-cidr: 10.42.0.0/16
service-cidr: 10.43.0.0/16
control-plane-taints: ["released.example/kept=always:PreferNoSchedule"]
extra-sans: [api.released.example]
extra-node-config-files: { kept.yaml: "kept: yes\\n" }
extra-node-kube-apiserver-args: { --event-ttl: 2h }
extra-node-kube-controller-manager-args: { --node-monitor-period: 7s }
extra-node-kube-scheduler-args: { --kube-api-qps: "77" }
extra-node-kube-proxy-args: { --metrics-bind-address: 127.0.0.1:10777 }
extra-node-kubelet-args: { --max-pods: "64", --event-qps: null }
extra-node-containerd-args: { --log-level: warn }
extra-node-containerd-config: { oom_score: -500 }
cluster-config:
  network: { enabled: true }
  dns: { cluster-domain: released.example, service-ip: 10.43.0.10 }
  load-balancer: { cidrs: [10.99.0.0/28, 10.99.1.1-10.99.1.9] }
  annotations: { released.example/kept: "yes" }
`;

const workerConfig = `extra-node-config-files: { kept.yaml: "kept: yes\\n" }
extra-node-kubelet-args: { --max-pods: "32" }
`;

const questions = {
  worker: ["node", "mesh", "operations"],
  "control-plane": [
    ...["node", "members", "operations", "cluster", "cluster/config", "cluster/tokens", "cluster/epoch"],
    ...["datastore", "snapshots/schedule", "snapshots/store"],
  ],
};

export async function k8s(host: Host, argv: readonly string[], stdin?: string): Promise<string> {
  const options = { timeoutMs: 300_000, ...(stdin === undefined ? {} : { stdin }) };
  const { exitCode, stdout, stderr } = await host.tryRun(["k8s", ...argv], options);
  if (exitCode === 0) return stdout.trim();
  const log = (await host.journal("k8sd")).split("\n").slice(-30).join("\n");
  throw new Error(`k8s ${argv.join(" ")} failed: ${stdout}${stderr}\n${log}`);
}

export const becomesReady = (host: Host): Promise<string> => k8s(host, ["status", "--wait-ready", "--timeout", "180s"]);

async function call(host: Host, method: string, path: string, body?: unknown): Promise<unknown> {
  const { error, metadata } = await callDaemon(host, method, path, body);
  if (error !== "") throw new Error(`${method} ${path}: ${error}`);
  return metadata;
}

/** @param more paths below /1.0/k8sd that not every release has */
export async function ask(
  host: Host,
  role: keyof typeof questions,
  more: readonly string[] = [],
): Promise<Known["answers"]> {
  const answers: Record<string, unknown> = {};
  for (const question of [...questions[role], ...more]) {
    const path = `/1.0/k8sd/${question}`;
    answers[path] = await call(host, "GET", path);
  }
  return answers;
}

/** @param datastore lines of the bootstrap configuration */
export async function bootstrap(host: Host, datastore: string, address = host.address): Promise<void> {
  const flags = ["--address", address, "--timeout", "180s", "--file", "-"];
  await k8s(host, ["bootstrap", ...flags], `${datastore}\n${bootstrapConfig}`);
  await becomesReady(host);
}

/** Creates tokens of each kind, and a key below the prefix of kube-apiserver. */
export async function fill(host: Host): Promise<Omit<Required<Known>, "answers" | "datastoreUrl">> {
  const user = { username: "kept-user", groups: ["kept-group"] };
  const { token: authToken } = (await call(host, "POST", "/1.0/kubernetes/auth/tokens", user)) as { token: string };
  const capiToken = "throwaway-capi-token";
  await call(host, "POST", "/1.0/x/capi/set-auth-token", { token: capiToken });
  const joinToken = await k8s(host, ["get-join-token", "--worker", "--uses", "5"]);
  await etcdctl(host, ofApiServer, "put", "/registry/released/kept", "yes");
  await prolongTokens((...argv) => etcdctl(host, ofDaemon, ...argv));
  return { address: host.address, authToken, capiToken, joinToken };
}

export async function joinCluster(host: Host, name: string, token: string): Promise<void> {
  const flags = ["--name", name, "--address", host.address, "--timeout", "180s", "--file", "-"];
  await k8s(host, ["join-cluster", token, ...flags], workerConfig);
}

const ofApiServer = "/etc/kubernetes/pki/apiserver-etcd-client";
/** The only certificate with access to k8sd's keys. */
const ofDaemon = `${common}/var/lib/k8sd/state/datastore-client`;

async function etcdctl(host: Host, identity: string, ...argv: string[]): Promise<string> {
  const client = [`--cert=${identity}.crt`, `--key=${identity}.key`];
  const server = ["--endpoints=https://127.0.0.1:2379", "--cacert=/etc/kubernetes/pki/etcd/ca.crt"];
  return (await host.run("/snap/k8s/current/bin/etcdctl", ...server, ...client, ...argv)).stdout;
}

/** Adds a line to an argument file and restarts the service, like an administrator. */
export async function editByHand(host: Host, service: string, line: string): Promise<void> {
  await host.run("sed", "-i", `$a # kept by hand\\n${line}`, `${common}/args/${service}`);
  await host.run("systemctl", "restart", `k8s-${service}`);
}

/** Creates a snapshot key, a store and a schedule that has run once, and saves a snapshot to `folder`. */
export async function saveSnapshots(host: Host, folder: string): Promise<void> {
  await host.run("mkdir", "-p", folder);
  await k8s(host, ["snapshot", "key", "--out", `${folder}/snapshot.key`]);
  await copyFile(resolve("test/scenarios/snapshot/s3-server.ts"), join(host.root, "root/s3-server.ts"));
  const url = "http://127.0.0.1:9000";
  await host.run("systemd-run", "/snap/k8s/current/bin/node", "/root/s3-server.ts", "9000", "backups");
  await until(async () => (await host.tryRun(["curl", "-s", url])).stdout.includes("AccessDenied"));
  const { accessKeyId, secretAccessKey } = await import(resolve("test/scenarios/snapshot/s3-server.ts"));
  const store = ["--url", url, "--bucket", "backups", "--prefix", "kept", "--credentials", "-"];
  const credentials = `aws_access_key_id=${accessKeyId}\naws_secret_access_key=${secretAccessKey}\n`;
  await k8s(host, ["snapshot", "store", ...store], credentials);
  await k8s(host, ["snapshot", "schedule", "--every", "720h", "--keep", "3"]);
  await until(async () => /The last (one is of|snapshot was saved)/.test(await k8s(host, ["snapshot", "schedule"])));
  await k8s(host, ["snapshot", "save", "--directory", folder]);
}

async function until(holds: () => Promise<boolean>): Promise<void> {
  for (let tries = 0; !(await holds()); tries++) {
    if (tries > 300) throw new Error(`gave up waiting for ${holds}`);
    await delay(200);
  }
}
