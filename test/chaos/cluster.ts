import { becomesReady, bootstrap } from "../expect-node.ts";
import type { Network } from "../hosts/network.ts";
import type { Host } from "../hosts/types.ts";
import { createNode, createNodeNetwork, waitForDaemon } from "../node.ts";
import { joins, joinToken } from "../scenarios/membership/join/nodes.ts";
import type { Staged } from "../stage.ts";

/** The names of each cluster's nodes. Those with "n" are control planes. */
export const shapes = {
  sqlite: ["n1"],
  etcd: ["n1", "n2", "n3", "w1", "w2"],
} as const;
export type Engine = keyof typeof shapes;

export const isControlPlane = (name: string): boolean => name.startsWith("n");

/** Each node has a small disk here, with the datastore and k8sd's state. */
export const dataDisk = "/var/snap/k8s/common/var/lib";
export const snapshotKey = "/root/snapshot.key";

export interface Cluster {
  readonly engine: Engine;
  readonly network: Network;
  readonly hosts: readonly Host[];
  /** The present address of each node, by name. */
  readonly addresses: Map<string, string>;
}

/** Starts a cluster whose hosts end with the stack. */
export async function createCluster(engine: Engine, staged: Staged, stack: AsyncDisposableStack): Promise<Cluster> {
  const network = stack.use(await createNodeNetwork(staged));
  const hosts: Host[] = [];
  for (const name of shapes[engine]) {
    const host = stack.use(await createNode({ staged, network, name }));
    await prepare(host);
    const [founder] = hosts;
    if (founder === undefined) {
      await bootstrap(
        host,
        `${engine === "etcd" ? "datastore-type: etcd\n" : ""}cluster-config: { network: { enabled: true } }`,
      );
      await host.run("k8s", "snapshot", "key", "--out", snapshotKey);
    } else {
      await joins(host, name, await joinToken(founder, isControlPlane(name) ? name : "--worker"));
    }
    hosts.push(host);
  }
  for (const host of hosts) await becomesReady(host);
  return { engine, network, hosts, addresses: new Map(hosts.map(({ name, address }) => [name, address])) };
}

/** Moves the node's data to a disk that can be filled, and lets its clock jump later. */
async function prepare(host: Host): Promise<void> {
  await host.run("systemctl", "stop", "k8sd");
  const script = [
    "truncate --size 2G /var/data.img",
    `mkfs.ext4 -q -m 0 -d ${dataDisk} /var/data.img`,
    `rm -r ${dataDisk}/*`,
    `echo '/var/data.img ${dataDisk} ext4 loop 0 0' >> /etc/fstab`,
    "systemctl daemon-reload",
    `mount ${dataDisk}`,
  ];
  await host.run("sh", "-ec", script.join("\n"));
  await host.clockSkew(0);
  await host.run("systemctl", "start", "k8sd");
  await waitForDaemon(host);
}
