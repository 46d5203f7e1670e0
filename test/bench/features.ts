import { webImage } from "../../packaging/upstream/images/names.ts";
import { becomesReady, bootstrap, k8s, kubectl } from "../expect-node.ts";
import { connectNetworks } from "../hosts/network.ts";
import type { Host } from "../hosts/types.ts";
import { createNode, createNodeNetwork } from "../node.ts";
import { joins, joinToken } from "../scenarios/membership/join/nodes.ts";
import { fieldOf, startPod } from "../scenarios/membership/join/pods.ts";
import { allImages, stage } from "../stage.ts";
import { binds, compared, type Load, load, measureBridge, podOn, serve } from "./pod-traffic.ts";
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
