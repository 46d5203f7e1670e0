import { becomesReady, bootstrap } from "../expect-node.ts";
import { createHost } from "../hosts/host.ts";
import type { Host } from "../hosts/types.ts";
import { createNode, createNodeNetwork } from "../node.ts";
import { allImages } from "../stage.ts";
import { stagedWithCeph } from "./ceph/ceph-host.ts";
import { startNameServer } from "./features/name-server.ts";
import { joins, joinToken } from "./membership/join/nodes.ts";

/** A cluster on SQLite with all features enabled. Their Pods may still be starting. */
export interface SharedCluster {
  /** The control plane n1. */
  readonly founder: Host;
  /** The worker w1. */
  readonly worker: Host;
  /** A host in the nodes' network that is not a member. */
  readonly client: Host;
}

/** The address that the nodes' resolvers return for every name. */
export const upstreamAnswer = "192.0.2.7";

const config = `
cluster-config:
  network: { enabled: true }
  dns: { enabled: true }
  load-balancer: { enabled: true, cidrs: [10.77.0.200-10.77.0.209] }
  ingress: { enabled: true }
  gateway: { enabled: true }
  local-storage: { enabled: true }
  metrics-server: { enabled: true }
`;

/** The settings of a machine with Docker whose kernel has loaded nothing for Kubernetes. */
const likeDocker = "iptables -P FORWARD DROP; sysctl -w net.bridge.bridge-nf-call-iptables=0 net.ipv4.ip_forward=0";

let running: SharedCluster | undefined;

/** Starts the cluster that `sharedCluster` returns. Its hosts end with the stack. */
export async function startSharedCluster(stack: AsyncDisposableStack): Promise<void> {
  const staged = await stagedWithCeph({ images: allImages });
  const network = stack.use(await createNodeNetwork(staged));
  const create = async (name: string): Promise<Host> => {
    const host = stack.use(await createNode({ staged, network, name }));
    await host.run("sh", "-ec", likeDocker);
    await startNameServer(host, upstreamAnswer);
    return host;
  };
  const [founder, worker] = await Promise.all([create("n1"), create("w1")]);
  const client = stack.use(await createHost({ network, name: "client", systemd: false }));
  await bootstrap(founder, config);
  await joins(worker, "w1", await joinToken(founder, "--worker"));
  for (const host of [founder, worker]) await becomesReady(host);
  shareCluster({ founder, worker, client });
}

/** Lets a scenario run the tests of `*.shared.ts` files that it imports on its own cluster. */
export function shareCluster(cluster: SharedCluster): void {
  running = cluster;
}

/** For tests in `*.shared.ts` files. They may add objects, and must leave the nodes, the features and other objects working. */
export function sharedCluster(): SharedCluster {
  if (running === undefined) throw new Error("cannot use the shared cluster: only shared-cluster.test.ts starts it");
  return running;
}
