import { afterAll, afterEach, beforeAll, describe, expect, test } from "vitest";
import { becomesReady, bootstrap, k8s, statusText } from "../../../expect-node.ts";
import { hostsUnavailable } from "../../../hosts/available.ts";
import type { Network } from "../../../hosts/network.ts";
import type { Host } from "../../../hosts/types.ts";
import { createNode, createNodeNetwork } from "../../../node.ts";
import { stagedForTests } from "../../../stage.ts";
import { etcdConfig, join, joins, joinToken } from "./nodes.ts";

const reason = hostsUnavailable();
if (reason !== undefined) console.log(`skipped: ${reason}`);

/** A firewall that denies by default, as servers have it. */
async function closeAllBut(host: Host, ...ports: readonly number[]): Promise<void> {
  const rules = [
    "-F INPUT",
    "-A INPUT -i lo -j ACCEPT",
    "-A INPUT -m conntrack --ctstate RELATED,ESTABLISHED -j ACCEPT",
    ...ports.map((port) => `-A INPUT -p tcp --dport ${port} -j ACCEPT`),
    "-P INPUT DROP",
  ];
  await host.run("sh", "-ec", rules.map((rule) => `iptables ${rule}`).join("\n"));
}
const openAll = (host: Host) => host.run("sh", "-c", "iptables -F INPUT; iptables -P INPUT ACCEPT");

describe.skipIf(reason !== undefined)("a firewall between a cluster and a node", () => {
  let network: Network;
  let a: Host;
  let b: Host;
  beforeAll(async () => {
    const staged = await stagedForTests();
    network = await createNodeNetwork(staged);
    [a, b] = await Promise.all([
      createNode({ staged, network, name: "a" }),
      createNode({ staged, network, name: "b", flags: ["--agent-only"] }),
    ]);
    await bootstrap(a, etcdConfig);
  });
  afterAll(async () => {
    await Promise.all([a, b].map((host) => host?.[Symbol.asyncDispose]()));
    await network?.[Symbol.asyncDispose]();
  });

  afterEach(async () => {
    await Promise.all([openAll(a), openAll(b)]);
  });

  test("that closes everything: the join names each port that it needs", async () => {
    const token = await joinToken(a, "b");
    await closeAllBut(a, 22);
    const { exitCode, stderr } = await join(b, "b", token);
    expect(exitCode).toBe(1);
    expect(stderr).toContain(
      "this node needs the TCP ports 6400 (k8sd), 6401 (k8sd, membership), 6443 (kube-apiserver), 10250 (kubelet), 2379 and 2380 (etcd) of these machines",
    );
  });

  test("that closes some ports on both machines: the join names all of them before it changes anything", async () => {
    const token = await joinToken(a, "b");
    await closeAllBut(a, 6400, 6401);
    await closeAllBut(b, 6400, 6401, 2379);
    const before = await b.snapshot();
    const { exitCode, stderr } = await join(b, "b", token);
    expect(exitCode).toBe(1);
    expect(stderr).toContain(
      `on a (${a.address}) for this node 6443 (kube-apiserver), 10250 (kubelet), 2379 and 2380 (etcd); on this node for a 6443 (kube-apiserver), 10250 (kubelet), 2380 (etcd)`,
    );
    expect(await b.snapshot()).toEqual(before);
  });

  test.each(["icmp-port-unreachable", "icmp-host-prohibited"])(
    "that rejects connections with %s: the join names the port",
    async (answer) => {
      await a.run(..."iptables -A INPUT ! -i lo -p tcp --dport 6443 -j REJECT --reject-with".split(" "), answer);
      const { exitCode, stderr } = await join(b, "b", await joinToken(a, "--worker"));
      expect(exitCode).toBe(1);
      expect(stderr).toContain(`on a (${a.address}) for this node 6443 (kube-apiserver)`);
    },
  );

  test("that closes kubelet's port: the node joins with a note, and the status names it until it is open", async () => {
    await closeAllBut(b, 6400, 6401);
    const { exitCode, stderr } = await join(b, "b", await joinToken(a, "--worker"));
    expect(exitCode, stderr).toBe(0);
    expect(stderr).toContain("a firewall closes TCP ports: on this node for a 10250 (kubelet)");
    const status = statusText;
    const text = `of b for a: 'kubectl logs' and 'kubectl exec' hang for its Pods. Open TCP port 10250 on b (${b.address}).`;
    for (const host of [a, b]) await expect.poll(() => status(host), { timeout: 60_000 }).toContain(text);
    await openAll(b);
    for (const host of [a, b]) await expect.poll(() => status(host), { timeout: 60_000 }).not.toContain("10250");
  });
});

test.skipIf(reason !== undefined)("closed ports of etcd are named as the cause, instead of a recovery", async () => {
  const staged = await stagedForTests();
  await using network = await createNodeNetwork(staged);
  const flags = ["--agent-only"];
  await using first = await createNode({ staged, network, name: "first", flags });
  await using second = await createNode({ staged, network, name: "second", flags });
  await bootstrap(first, etcdConfig);
  await joins(second, "second", await joinToken(first, "second"));
  const status = () => statusText(first);
  await expect.poll(status, { timeout: 60_000 }).toMatch(/^second +control-plane .* alive/m);
  await second.run(..."iptables -I INPUT ! -i lo -p tcp -m multiport --ports 2379,2380 -j DROP".split(" "));
  const cause = "All control planes answer, so check that the TCP ports 2379 and 2380 are open between them";
  await expect.poll(status, { timeout: 60_000 }).toContain(`DatastoreAnswers: it has no leader. ${cause}`);
  await expect.poll(status, { timeout: 60_000 }).toContain(`Open TCP port 2380 on second (${second.address})`);
  const removal = await k8s(first, ["remove-node", "second", "--timeout", "5s"]);
  expect(removal.stderr).toContain(cause);
  expect(`${await status()}${removal.stderr}`).not.toContain("k8s recover");
  await second.run("iptables", "-F", "INPUT");
  await becomesReady(first);
});
