import { becomesReady, bootstrap, k8s } from "../expect-node.ts";
import { connectNetworks, type Network } from "../hosts/network.ts";
import type { Bind } from "../hosts/record.ts";
import type { Host } from "../hosts/types.ts";
import { until } from "../hosts/until.ts";
import { createNode, createNodeNetwork } from "../node.ts";
import type { Staged } from "../stage.ts";

export interface ClusterOptions {
  /** Besides the network. */
  readonly features: readonly string[];
  /** True puts a router between the nodes, so that their Pods need the tunnel. */
  readonly hasRouter?: boolean;
}

export interface Cluster extends AsyncDisposable {
  readonly controlPlane: Host;
  /** Give a host the tests. */
  readonly binds: readonly Bind[];
  /** Keeps the hosts with K8SD_KEEP=failure. */
  markFailed(): void;
}

/** Where the folder with the tests is on a host. */
export const programsOnHost = "/opt/tests";

const featureDeadlineMs = 180_000;

/** A control plane and a worker, which both run Pods. */
export async function createCluster(
  staged: Staged,
  programs: string,
  { features, hasRouter = false }: ClusterOptions,
): Promise<Cluster> {
  await using stack = new AsyncDisposableStack();
  const near = stack.use(await createNodeNetwork(staged, { name: "near", ipv6Subnet: "fd77::/64" }));
  const other = { name: "far", ipv4Subnet: "10.78.0.0/24", ipv6Subnet: "fd78::/64" };
  const far = hasRouter ? stack.use(await createNodeNetwork(staged, other)) : near;
  if (hasRouter) await connectNetworks(near, far);
  const binds = [{ from: programs, to: programsOnHost, readOnly: true }];
  const node = async (name: string, network: Network): Promise<Host> =>
    stack.use(await createNode({ staged, network, name, binds }));
  const [controlPlane, worker] = await Promise.all([node("cp1", near), node("w1", far)]);
  const enabled = Object.fromEntries(["network", ...features].map((name) => [name, { enabled: true }]));
  await bootstrap(controlPlane, JSON.stringify({ "cluster-config": enabled }));
  const token = (await controlPlane.run("k8s", "get-join-token", worker.name, "--worker")).stdout.trim();
  const joined = await k8s(worker, ["join-cluster", token, "--address", worker.address, "--timeout", "4m"]);
  if (joined.exitCode !== 0) throw new Error(`${joined.stderr}\n${await worker.journal("k8sd")}`);
  await becomesReady(controlPlane);
  // Pods keep the name server that their node knew when they started.
  for (const host of [controlPlane, worker]) {
    const isEnabled = async (): Promise<boolean> => {
      const { stdout } = await k8s(host, ["status"]);
      return features.every((name) => new RegExp(`^${name}:? +enabled(?! in)`, "m").test(stdout));
    };
    await until(isEnabled, { what: `the features on ${host.name}`, timeoutMs: featureDeadlineMs, everyMs: 1_000 });
  }
  const hosts = stack.move();
  return {
    controlPlane,
    binds,
    markFailed() {
      for (const host of [controlPlane, worker]) host.markFailed();
    },
    [Symbol.asyncDispose]: () => hosts.disposeAsync(),
  };
}
