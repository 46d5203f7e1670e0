import { join } from "node:path";
import { webImage } from "../../packaging/upstream/images/names.ts";
import { becomesReady, bootstrap, k8s, kubectl } from "../expect-node.ts";
import { killGroup } from "../hosts/exec.ts";
import { connectNetworks } from "../hosts/network.ts";
import type { Host } from "../hosts/types.ts";
import { createNode, createNodeNetwork } from "../node.ts";
import { joins, joinToken } from "../scenarios/membership/join/nodes.ts";
import { fieldOf, startPod } from "../scenarios/membership/join/pods.ts";
import { allImages, stage } from "../stage.ts";
import { type Figure, figure } from "./result.ts";

const features = ["dns", "local-storage", "metrics-server", "load-balancer", "gateway", "ingress"] as const;
const readyMs = 300_000;
const lookMs = 200;
/** Programs use more memory at their start. */
const idleMs = 60_000;
const cidr = "10.77.0.200/32";

const podNamed = (name: string) => ({
  apiVersion: "v1",
  kind: "Pod",
  metadata: { name, labels: { app: name } },
  spec: {
    terminationGracePeriodSeconds: 1,
    containers: [{ name, image: webImage, imagePullPolicy: "IfNotPresent", command: ["sleep", "36000"] }],
  },
});
const objects = [
  podNamed("server"),
  podNamed("client"),
  {
    apiVersion: "v1",
    kind: "Service",
    metadata: { name: "server" },
    spec: { selector: { app: "server" }, ports: [{ port: 80 }] },
  },
  {
    apiVersion: "networking.k8s.io/v1",
    kind: "Ingress",
    metadata: { name: "server" },
    spec: {
      ingressClassName: "cilium",
      rules: [
        {
          host: "bench.test",
          http: {
            paths: [{ path: "/", pathType: "Prefix", backend: { service: { name: "server", port: { number: 80 } } } }],
          },
        },
      ],
    },
  },
];

/** Measures how soon each feature works, its memory, and the network of Pods beside a plain bridge. */
export async function benchFeatures(): Promise<readonly Figure[]> {
  const staged = await stage({ kubernetes: true, images: allImages });
  const binds = [{ from: join(import.meta.dirname, "..", ".."), to: "/opt/k8sd", readOnly: true }];
  await using near = await createNodeNetwork(staged, { name: "near" });
  await using far = await createNodeNetwork(staged, { name: "far", ipv4Subnet: "10.78.0.0/24" });
  await connectNetworks(near, far);
  await using host = await createNode({ staged, binds, network: near });
  await bootstrap(host);
  await becomesReady(host);
  const bare = await memoryOf(host);
  const figures: Figure[] = [];
  for (const feature of features) {
    const values = feature === "load-balancer" ? [`load-balancer.cidrs=${cidr}`] : [];
    if (values.length > 0) await host.run("k8s", "set", ...values);
    figures.push(figure(`${feature}, enabled to working`, (await enable(host, feature)) / 1_000, "s"));
  }
  await new Promise((resolve) => setTimeout(resolve, idleMs));
  figures.push(figure("memory in use without features", bare.anonymous, "MiB"));
  const idle = await memoryOf(host);
  const goal = { is: "at most", value: 1_024 } as const;
  figures.push(figure("memory in use with all features", idle.anonymous, "MiB", { goal }));
  // The kernel frees these pages when programs need memory, and `free` counts them as available.
  figures.push(figure("pages of program files beside it", idle.files, "MiB"));
  const { plain, figures: onNode } = await measureNetwork(host);
  await using routed = await createNode({ staged, binds, network: near, name: "routed" });
  await using tunnel = await createNode({ staged, binds, network: far, name: "tunnel" });
  for (const worker of [routed, tunnel]) {
    await joins(worker, worker.name, await joinToken(host, "--worker"));
    await startPod(host, worker.name, worker.name, "sleep", "36000");
  }
  // The Pods of features start on the new nodes.
  await new Promise((resolve) => setTimeout(resolve, idleMs / 2));
  const client = await podOn(host, "client", host);
  figures.push(...onNode);
  for (const worker of [routed, tunnel]) {
    const server = await podOn(worker, worker.name, host);
    using _server = await serve(server, client);
    figures.push(
      ...compared(`Pod to Pod of another node, ${worker.name}`, await load(client, "tcp", server.address), plain),
    );
  }
  return figures;
}

/** @returns milliseconds until the status says that the feature works */
async function enable(host: Host, feature: string): Promise<number> {
  const began = performance.now();
  const { exitCode, stderr } = await k8s(host, ["enable", feature]);
  if (exitCode !== 0) throw new Error(stderr);
  for (let message = ""; ; ) {
    const { stdout } = await k8s(host, ["status", "--output-format", "json"]);
    message = (JSON.parse(stdout) as Record<string, { message?: string }>)[feature]?.message ?? "";
    const tookMs = performance.now() - began;
    if (message.startsWith("enabled")) return tookMs;
    if (tookMs > readyMs) throw new Error(`${feature} does not work after ${readyMs / 1_000} s: ${message}`);
    await new Promise((resolve) => setTimeout(resolve, lookMs));
  }
}

/** Memory of all processes of the host, in MiB. */
async function memoryOf(host: Host): Promise<{ readonly anonymous: number; readonly files: number }> {
  const { stdout } = await host.run("/snap/k8s/current/bin/node", "/opt/k8sd/test/bench/count-memory.ts");
  return JSON.parse(stdout) as { anonymous: number; files: number };
}

interface Load {
  readonly perSecond: number;
  readonly p50: number;
  readonly p99: number;
  readonly mebibytes: number;
}

/** A network namespace. */
interface Place {
  readonly host: Host;
  readonly namespace: string;
  readonly address: string;
}

async function podOn(host: Host, name: string, controlPlane: Host): Promise<Place> {
  const address = await fieldOf(controlPlane, "pod", name, ".status.podIP");
  const script = `for n in $(ls /run/netns); do ip netns exec $n ip -4 -o addr | grep -q ' ${address}/' && echo $n; done; true`;
  return { host, address, namespace: (await host.run("sh", "-c", script)).stdout.trim() };
}

const enter = ({ namespace }: Place) => ["nsenter", `--net=/run/netns/${namespace}`];
const podLoad = ["/snap/k8s/current/bin/node", "/opt/k8sd/test/bench/pod-load.ts"];

const load = async (from: Place, ...argv: string[]): Promise<Load> =>
  JSON.parse((await from.host.run(...enter(from), ...podLoad, ...argv)).stdout) as Load;

/** Starts the servers, and waits until the client reaches them. */
async function serve(server: Place, client: Place): Promise<Disposable> {
  const child = server.host.spawn([...enter(server), ...podLoad, "serve"]);
  const listens = `for i in $(seq 300); do (exec 3<>/dev/tcp/${server.address}/7001) 2>/dev/null && exit; sleep 0.1; done; exit 1`;
  await client.host.run(...enter(client), "bash", "-c", listens);
  return { [Symbol.dispose]: () => killGroup(child) };
}

const compared = (name: string, { mebibytes, p50 }: Load, plain: Load): readonly Figure[] => [
  figure(`${name}, one connection`, mebibytes, "MiB/s", { reference: plain.mebibytes }),
  figure(`${name}, there and back`, p50, "ms", { reference: plain.p50 }),
];

async function measureBridge(host: Host): Promise<Load> {
  const bridge = [
    "ip link add bench0 type bridge && ip link set bench0 up",
    ...["a 1", "b 2"].flatMap((each) => {
      const [name, last] = each.split(" ");
      return [
        `ip netns add bench-${name} && ip link add bench-${name} type veth peer name eth0 netns bench-${name}`,
        `ip link set bench-${name} master bench0 up`,
        `ip -n bench-${name} addr add 192.0.2.${last}/24 dev eth0 && ip -n bench-${name} link set eth0 up`,
      ];
    }),
  ];
  await host.run("sh", "-ec", bridge.join("\n"));
  const client = { host, namespace: "bench-a", address: "192.0.2.1" };
  const server = { host, namespace: "bench-b", address: "192.0.2.2" };
  using _server = await serve(server, client);
  return await load(client, "tcp", server.address);
}

async function measureNetwork(host: Host): Promise<{ readonly plain: Load; readonly figures: readonly Figure[] }> {
  await host.writeFile("/tmp/objects.json", JSON.stringify({ apiVersion: "v1", kind: "List", items: objects }));
  await kubectl(host, "apply", "-f", "/tmp/objects.json");
  await kubectl(host, "wait", "pod/server", "pod/client", "--for=condition=Ready", "--timeout=180s");
  const [server, client] = [await podOn(host, "server", host), await podOn(host, "client", host)];
  const plain = await measureBridge(host);
  using _server = await serve(server, client);
  const pods = await load(client, "tcp", server.address);
  const names = await load(client, "dns", "10.152.183.10", "server.default.svc.cluster.local");
  const direct = await load(client, "http", await fieldOf(host, "service", "server", ".spec.clusterIP"), "bench.test");
  const ingress = await fieldOf(host, "--namespace=kube-system", "service/cilium-ingress", ".spec.clusterIP");
  const passed = await load(client, "http", ingress, "bench.test");
  const figures = [
    figure("DNS queries of a Pod", names.perSecond, "1/s"),
    figure("DNS query, 99 %", names.p99, "ms"),
    figure("requests to a Service", direct.perSecond, "1/s"),
    figure("requests through the ingress", passed.perSecond, "1/s", { reference: direct.perSecond }),
    ...compared("Pod to Pod", pods, plain),
  ];
  return { plain, figures };
}
