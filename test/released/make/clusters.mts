import { execFile } from "node:child_process";
import { copyFile, readdir, readFile, writeFile } from "node:fs/promises";
import { join } from "node:path";
import { promisify } from "node:util";
import { siteObjects, visitSites } from "../sites.ts";
import {
  createFaultPoints,
  createNode,
  createNodeNetwork,
  faultEnvironment,
  type Host,
  limitedUser,
  type Network,
  type NodeOptions,
  openClusterSecrets,
  out,
  stagedForTests,
  startPostgres,
} from "./checkout.mts";
import {
  ask,
  becomesReady,
  bootstrap,
  common,
  editByHand,
  fill,
  joinCluster,
  type Known,
  k8s,
  saveSnapshots,
} from "./content.mts";
import { prolongCertificates } from "./long-lived.mts";
import { identityOf, operationsOf, type Row } from "./rows.mts";

const run = promisify(execFile);
const state = `${common}/var/lib/k8sd/state`;
export const staged = await stagedForTests();

/** Files that a node needs at its next start. */
const paths = [
  `.${common}`,
  ...["kubernetes", "containerd", "cni", "sysctl.d", "systemd/system/k8s-*"].map((path) => `./etc/${path}`),
  "./etc/systemd/system/cri-containerd-*",
  "./etc/systemd/system/multi-user.target.wants/k8s-*",
  ...["./var/lib/kubelet", "./var/lib/cni"],
];
const leftOut = [`.${common}/images/*.tar`, `.${common}/snapshots`, "*.socket", "./var/lib/kubelet/pods"];

/** Content of the JSON files for a node, by file name. */
export interface Made {
  readonly known?: Known;
  readonly identity?: Row;
  readonly operations?: readonly Row[];
}

/** Turns off the nodes of a cluster, the founder last, and saves their disks. */
async function pack(founder: Host, nodes: Readonly<Record<string, Host>>): Promise<void> {
  for (const host of Object.values(nodes).toReversed()) await host.powerOff();
  const secrets = await openClusterSecrets(join(founder.root, state));
  for (const [name, host] of Object.entries(nodes)) {
    await prolongCertificates(host, secrets);
    await archive(name, host);
  }
}

async function archive(name: string, host: Host): Promise<void> {
  const { stdout } = await run("sh", ["-c", `ls -d ${paths.join(" ")} 2>/dev/null || true`], { cwd: host.root });
  const exclude = ["--no-wildcards-match-slash", ...leftOut.map((path) => `--exclude=${path}`)];
  const options = ["--numeric-owner", "--sort=name", "--use-compress-program=gzip -9n", "-C", host.root, ...exclude];
  await run("tar", ["-cf", join(out, `${name}.tar.gz`), ...options, ...stdout.trim().split("\n")]);
}

export const nodeDb = (host: Host): string => join(host.root, state, "node.db");

type Make = (name: string, options?: Partial<NodeOptions>) => Promise<Host>;
export const agentsOn =
  (network: Network): Make =>
  (name, options = {}) =>
    createNode({ name, staged, network, flags: ["--agent-only"], ...options });

/** What a later release adds to the cluster with Kubernetes. */
interface Additions {
  /** Images of features that the nodes need. */
  readonly images: readonly string[];
  /** Paths below /1.0/k8sd. */
  readonly questions: readonly string[];
  fill(controlPlane: Host): Promise<void>;
}

/** A cluster with Kubernetes and all kinds of settings. */
export async function kubernetes(additions?: Additions): Promise<Record<string, Made>> {
  const staged = await stagedForTests({ images: additions?.images ?? [] });
  await using network = await createNodeNetwork(staged);
  await using n1 = await createNode({ name: "n1", staged, network, flags: [] });
  await using w1 = await createNode({ name: "w1", staged, network, flags: [] });
  await bootstrap(n1, "datastore-type: sqlite");
  const filled = await fill(n1);
  await joinCluster(w1, "w1", filled.joinToken);
  await k8s(n1, ["kubectl", "wait", "node/w1", "--for=condition=Ready", "--timeout=120s"]);
  await k8s(n1, ["kubectl", "create", "configmap", "kept", "--from-literal=kept=yes"]);
  await additions?.fill(n1);
  const folder = "/root/saved";
  await saveSnapshots(n1, folder);
  for (const name of await readdir(join(n1.root, folder))) {
    await copyFile(join(n1.root, folder, name), join(out, name === "snapshot.key" ? name : "snapshot"));
  }
  await editByHand(n1, "kube-apiserver", '--max-requests-inflight="321"');
  await editByHand(w1, "kubelet", '--event-burst="77"');
  await becomesReady(n1);
  const founder = { ...filled, answers: await ask(n1, "control-plane", additions?.questions) };
  const worker = { address: w1.address, answers: await ask(w1, "worker") };
  await pack(n1, { "control-plane-sqlite": n1, worker: w1 });
  return {
    "control-plane-sqlite": { known: founder, identity: identityOf(nodeDb(n1)) },
    worker: { known: worker, identity: identityOf(nodeDb(w1)) },
  };
}

/** A node whose ingress and gateway serve some sites, and refuse others. */
export async function ingress(): Promise<Record<string, Made>> {
  const staged = await stagedForTests({ images: ["traefik"] });
  await using network = await createNodeNetwork(staged);
  await using n1 = await createNode({ name: "n1", staged, network, flags: [] });
  const features = { network: { enabled: true }, ingress: { enabled: true }, gateway: { enabled: true } };
  const config = JSON.stringify({ "cluster-config": { ...features, "metrics-server": { enabled: false } } });
  await k8s(n1, ["bootstrap", "--address", n1.address, "--timeout", "180s", "--file", "-"], config);
  const kubectl = (argv: string, stdin?: string): Promise<string> => k8s(n1, ["kubectl", ...argv.split(" ")], stdin);
  await kubectl("wait serviceaccount/default crd/httproutes.gateway.networking.k8s.io --for=create --timeout=180s");
  await becomesReady(n1);
  await kubectl("run web --image=localhost/k8sd/web:1");
  await kubectl("expose pod/web --type=LoadBalancer --port=8000 --target-port=80");
  await kubectl("apply --validate=false -f -", JSON.stringify({ apiVersion: "v1", kind: "List", items: siteObjects }));
  await kubectl("wait pods --all --all-namespaces --for=condition=Ready --timeout=180s");
  await kubectl("wait gateway/web --for=condition=Programmed --timeout=180s");
  await writeFile(join(out, "pages.json"), `${JSON.stringify(await visitSites(n1), undefined, 2)}\n`);
  await pack(n1, { "control-plane-ingress": n1 });
  return { "control-plane-ingress": { known: { address: n1.address, answers: {} } } };
}

/** A node with only the loopback address, which a daemon can open without a test host. */
export async function loopback(): Promise<Record<string, Made>> {
  await using network = await createNodeNetwork(staged);
  await using n1 = await agentsOn(network)("n1");
  await bootstrap(n1, "datastore-type: sqlite", "127.0.0.1");
  const filled = await fill(n1);
  await editByHand(n1, "k8s-datastore", '--watch-progress-notify-interval="7s"');
  await becomesReady(n1);
  const known = { ...filled, address: "127.0.0.1", answers: await ask(n1, "control-plane") };
  await pack(n1, { "control-plane-loopback": n1 });
  return { "control-plane-loopback": { known, identity: identityOf(nodeDb(n1)) } };
}

export async function etcd(): Promise<Record<string, Made>> {
  await using network = await createNodeNetwork(staged);
  await using n1 = await agentsOn(network)("n1");
  await bootstrap(n1, 'datastore-type: etcd\nextra-node-etcd-args: { --max-snapshots: "7" }');
  const filled = await fill(n1);
  await editByHand(n1, "etcd", '--max-wals="7"');
  await becomesReady(n1);
  const known = { ...filled, answers: await ask(n1, "control-plane") };
  await pack(n1, { "control-plane-etcd": n1 });
  return { "control-plane-etcd": { known, identity: identityOf(nodeDb(n1)) } };
}

export async function postgres(): Promise<Record<string, Made>> {
  await using server = await startPostgres();
  await using network = await createNodeNetwork(staged);
  const binds = [{ from: server.folder, to: "/theirs" }];
  await using n1 = await agentsOn(network)("n1", { binds });
  const admin = (database: string) => `postgres://k8s@localhost/${database}?host=${encodeURIComponent(server.folder)}`;
  await server.run(admin("postgres"), `CREATE ROLE ${limitedUser} LOGIN PASSWORD 'throwaway'`);
  await server.run(admin("postgres"), `CREATE DATABASE kept OWNER ${limitedUser}`);
  const datastoreUrl = `postgres://${limitedUser}:throwaway@localhost/kept?host=/theirs`;
  await bootstrap(n1, `datastore-type: external\ndatastore-servers: ["${datastoreUrl}"]`);
  const known = { ...(await fill(n1)), datastoreUrl, answers: await ask(n1, "control-plane") };
  await pack(n1, { "control-plane-postgres": n1 });
  const { stdout } = await run("pg_dump", ["-h", server.folder, "-U", "k8s", "--inserts", "kept"]);
  // Without the commands of psql, any client can run the file.
  await writeFile(join(out, "control-plane-postgres.sql"), stdout.replace(/^\\.*\n/gm, ""));
  return { "control-plane-postgres": { known, identity: identityOf(nodeDb(n1)) } };
}

/** Cuts the power of a node during a step of the operation that `start` begins. */
export async function cutAt(host: Host, step: number, start: () => Promise<unknown>): Promise<Made> {
  const points = createFaultPoints(host);
  await points.hold(step, "in-run");
  // Fails because of the power failure.
  void start().catch(() => {});
  await points.reached(step, "in-run");
  await host.cutPower();
  return { operations: operationsOf(nodeDb(host)) };
}

/** A node with a power failure during its bootstrap. */
export async function bootstrapping(): Promise<Record<string, Made>> {
  await using network = await createNodeNetwork(staged);
  await using n1 = await agentsOn(network)("n1", { env: faultEnvironment });
  const cut = await cutAt(n1, 6, () => bootstrap(n1, "datastore-type: sqlite"));
  await archive("control-plane-bootstrapping", n1);
  return { "control-plane-bootstrapping": { known: { address: n1.address, answers: {} }, ...cut } };
}

/** Updates a JSON file and keeps its entries for other nodes. */
async function merge(field: keyof Made, made: Readonly<Record<string, Made>>): Promise<void> {
  const path = join(out, `${field}.json`);
  const before = JSON.parse(await readFile(path, "utf8").catch(() => "{}")) as Record<string, unknown>;
  const fresh = Object.entries(made).flatMap(([name, one]) => (one[field] === undefined ? [] : [[name, one[field]]]));
  const all = Object.entries({ ...before, ...Object.fromEntries(fresh) }).sort(([a], [b]) => a.localeCompare(b));
  await writeFile(path, `${JSON.stringify(Object.fromEntries(all), undefined, 2)}\n`);
}

/** Makes the clusters that the arguments name, or all of them. @param fields the JSON files to write */
export async function makeClusters(
  makers: Readonly<Record<string, () => Promise<Record<string, Made>>>>,
  fields: readonly (keyof Made)[],
): Promise<never> {
  const wanted = process.argv.slice(2);
  for (const name of wanted.length > 0 ? wanted : Object.keys(makers)) {
    const made = await makers[name]?.();
    if (made === undefined) throw new Error(`cannot make ${name}: name one of ${Object.keys(makers).join(", ")}`);
    for (const field of fields) await merge(field, made);
  }
  process.exit(0);
}
