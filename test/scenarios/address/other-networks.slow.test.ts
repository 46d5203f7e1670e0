import { afterEach, beforeAll, describe, expect, test } from "vitest";
import { becomesReady, k8s } from "../../expect-node.ts";
import { hostsUnavailable } from "../../hosts/available.ts";
import type { Network } from "../../hosts/network.ts";
import type { Host } from "../../hosts/types.ts";
import { createNode, createNodeNetwork } from "../../node.ts";
import { type Staged, stagedForTests } from "../../stage.ts";
import { joinToken } from "../membership/join/nodes.ts";

const reason = hostsUnavailable();
if (reason !== undefined) console.log(`skipped: ${reason}`);

/** Where kubelet reads the name servers for Pods. */
const podResolvConf = "/var/snap/k8s/common/var/lib/k8sd/state/resolv.conf";
const stub = "nameserver 127.0.0.53\n";

describe.skipIf(reason !== undefined)("a machine with networks of its own", () => {
  let staged: Staged;
  let network: Network;
  const hosts: Host[] = [];
  beforeAll(async () => {
    staged = await stagedForTests();
  });
  afterEach(async () => {
    await Promise.all(hosts.splice(0).map((host) => host[Symbol.asyncDispose]()));
    await network?.[Symbol.asyncDispose]();
  });

  async function create(...names: string[]): Promise<readonly Host[]> {
    network = await createNodeNetwork(staged);
    const made = await Promise.all(names.map((name) => createNode({ name, staged, network, flags: ["--agent-only"] })));
    hosts.push(...made);
    return made;
  }

  const succeeds = async (host: Host, ...argv: string[]): Promise<string> => {
    const { exitCode, stdout, stderr } = await k8s(host, argv);
    expect(exitCode, stderr).toBe(0);
    return stdout + stderr;
  };
  const fails = async (host: Host, argv: readonly string[], stdin?: string): Promise<string> => {
    const { exitCode, stderr } = await k8s(host, argv, stdin === undefined ? {} : { stdin });
    expect(exitCode).toBe(1);
    return stderr;
  };

  /** As VirtualBox does it: the first address of each machine is the same. */
  async function putFirst(host: Host, address: string): Promise<void> {
    const { gateway } = network;
    const commands = [
      "ip addr flush dev eth0",
      `ip addr add ${address}/32 dev eth0`,
      `ip addr add ${host.address}/24 dev eth0`,
      `ip route add default via ${gateway}`,
    ];
    await host.run("sh", "-ec", commands.join("; "));
  }

  test("says which of two addresses it took, and joins when both machines have the same one", async () => {
    const [first, second, worker] = await create("first", "second", "worker");
    if (first === undefined || second === undefined || worker === undefined) throw new Error("no hosts");
    for (const host of [first, second, worker]) await putFirst(host, "10.0.2.15");
    const told = await succeeds(first, "bootstrap");
    expect(told).toContain(`the node's address is 10.0.2.15; this machine also has ${first.address} (eth0)`);
    for (const [host, argv] of [
      [second, ["second"]],
      [worker, ["--worker"]],
    ] as const) {
      const refused = await fails(host, ["join-cluster", await joinToken(first, ...argv)]);
      expect(refused).toContain("the control plane has the address 10.0.2.15, and so has this machine");
      expect(refused).toContain("Run 'k8s set-address ADDRESS' on the control plane");
    }
    await succeeds(first, "set-address", first.address);
    await succeeds(worker, "join-cluster", await joinToken(first, "--worker"));
    await succeeds(second, "join-cluster", await joinToken(first, "second"), "--timeout", "180s");
    const { nodes } = JSON.parse(await succeeds(first, "status", "--output-format", "json")) as {
      nodes: { name: string; address: string }[];
    };
    expect(Object.fromEntries(nodes.map(({ name, address }) => [name, address]))).toEqual({
      first: `${first.address}:6400`,
      second: `${second.address}:6400`,
      worker: worker.address,
    });
  });

  test("keeps its routes and name servers, and is refused where the cluster's ranges hide them", async () => {
    const [first, second] = await create("first", "second");
    if (first === undefined || second === undefined) throw new Error("no hosts");
    for (const host of [first, second]) {
      await host.run("ip", "route", "add", "10.1.0.0/24", "via", network.gateway);
      await host.writeFile("/etc/resolv.conf", "nameserver 10.152.183.53\n");
    }
    const config = "cluster-config: { network: { enabled: true } }\n";
    const given = await fails(first, ["bootstrap", "--file", "-"], `${config}pod-cidr: 10.1.0.0/16\n`);
    expect(given).toContain(`the route 10.1.0.0/24 via ${network.gateway} is inside the pod-cidr 10.1.0.0/16`);
    const service = await fails(first, ["bootstrap", "--file", "-"], `${config}service-cidr: 10.152.183.0/24\n`);
    expect(service).toContain("the name server 10.152.183.53 in /etc/resolv.conf is inside the service-cidr");
    const chosen = await succeeds(first, "bootstrap");
    expect(chosen).toContain("pod-cidr is 10.244.0.0/16, because of the route 10.1.0.0/24");
    expect(chosen).toContain("service-cidr is 10.153.183.0/24, because of the name server 10.152.183.53");
    await second.run("ip", "route", "add", "10.244.7.0/24", "via", network.gateway);
    const refused = await fails(second, ["join-cluster", await joinToken(first, "second")]);
    expect(refused).toContain(`the route 10.244.7.0/24 via ${network.gateway} is inside the pod-cidr 10.244.0.0/16`);
    // The cluster did not move to etcd for a node that cannot join.
    expect(await succeeds(first, "status")).toMatch(/datastore: +sqlite/);
    await second.run("ip", "route", "del", "10.244.7.0/24");
    await succeeds(second, "join-cluster", await joinToken(first, "--worker"));
  });

  test("gives Pods name servers that they can reach, and follows them", async () => {
    const [host] = await create("laptop");
    if (host === undefined) throw new Error("no host");
    await host.writeFile("/etc/resolv.conf", stub);
    const missing = "Pods get no name server: /etc/resolv.conf names 127.0.0.53";
    expect(await succeeds(host, "bootstrap")).toContain(missing);
    await becomesReady(host);
    const status = () => succeeds(host, "status");
    const servers = async () => (await host.readFile(podResolvConf)).match(/(?<=nameserver )\S+/g);
    await expect.poll(status).toContain(missing);
    expect(await servers()).toBeNull();
    await succeeds(host, "set", "dns.upstream-nameservers=10.0.0.54");
    await expect.poll(servers).toEqual(["10.0.0.54"]);
    await expect.poll(status).not.toContain("NameServers");
    await host.run("mkdir", "-p", "/run/systemd/resolve");
    await host.run("sh", "-c", "echo nameserver 10.0.0.53 >/run/systemd/resolve/resolv.conf");
    await expect.poll(servers).toEqual(["10.0.0.53"]);
  });
});
