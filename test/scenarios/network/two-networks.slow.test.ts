import { afterAll, beforeAll, describe, expect, test } from "vitest";
import { becomesReady, bootstrap, k8s, kubectl } from "../../expect-node.ts";
import { hostsUnavailable } from "../../hosts/available.ts";
import { connectNetworks, type Network } from "../../hosts/network.ts";
import type { Host } from "../../hosts/types.ts";
import { createNode, createNodeNetwork } from "../../node.ts";
import { stagedForTests } from "../../stage.ts";
import { joins, joinToken } from "../membership/join/nodes.ts";
import { fetches, fieldOf, startPod } from "../membership/join/pods.ts";
import { isTold } from "./conditions.ts";

const reason = hostsUnavailable();
if (reason !== undefined) console.log(`skipped: ${reason}`);

const soon = { timeout: 90_000, interval: 500 };

const config = `
cluster-config: { network: { enabled: true } }
pod-cidr: 10.1.0.0/16,fd01::/108
service-cidr: 10.152.183.0/24,fd98::/108
`;

const policy = (name: string, spec: object) => ({
  apiVersion: "networking.k8s.io/v1",
  kind: "NetworkPolicy",
  metadata: { name },
  spec,
});
const denyAll = policy("deny-all", { podSelector: {}, policyTypes: ["Ingress"] });
const allowClients = policy("allow-clients", {
  podSelector: { matchLabels: { run: "web" } },
  ingress: [{ from: [{ podSelector: { matchLabels: { role: "client" } } }], ports: [{ port: 80 }] }],
});

describe.skipIf(reason !== undefined)("two nodes with a router between their networks", () => {
  const networks: Network[] = [];
  let founder: Host;
  let worker: Host;
  /** IPv4 and IPv6 address of each Pod. */
  const addresses: Record<string, readonly string[]> = {};

  beforeAll(async () => {
    const staged = await stagedForTests();
    const [near, far] = await Promise.all([
      createNodeNetwork(staged, { name: "near", ipv6Subnet: "fd77::/64" }),
      createNodeNetwork(staged, { name: "far", ipv4Subnet: "10.78.0.0/24", ipv6Subnet: "fd78::/64" }),
    ]);
    networks.push(near, far);
    await connectNetworks(near, far);
    [founder, worker] = await Promise.all([
      createNode({ staged, network: near, name: "n1" }),
      createNode({ staged, network: far, name: "w1" }),
    ]);
    await bootstrap(founder, config);
    await joins(worker, "w1", await joinToken(founder, "w1", "--worker"));
    await becomesReady(founder);
    await becomesReady(worker);
    await startPod(founder, "web", "w1");
    await startPod(founder, "near", "n1");
    await startPod(founder, "neighbour", "w1");
    for (const name of ["web", "near", "neighbour"]) {
      addresses[name] = (await fieldOf(founder, "pod", name, ".status.podIPs[*].ip")).split(" ");
    }
  });
  afterAll(async () => {
    await worker?.[Symbol.asyncDispose]();
    await founder?.[Symbol.asyncDispose]();
    for (const network of networks) await network[Symbol.asyncDispose]();
  });

  const web = (family = 4) => addresses.web?.[family === 4 ? 0 : 1] ?? "";
  const apply = async (...items: object[]) => {
    await founder.writeFile("/tmp/policies.json", JSON.stringify({ apiVersion: "v1", kind: "List", items }));
    await kubectl(founder, "apply", "-f", "/tmp/policies.json");
  };
  /** "open" or "closed" for a new connection from one Pod to another. */
  const connection = async (from: string, to: string): Promise<string> => {
    const request = `printf "GET / HTTP/1.0\\r\\n\\r\\n" | nc -w 2 ${to} 80`;
    const argv = ["k8s", "kubectl", "exec", from, "--", "sh", "-c", request];
    return (await founder.tryRun(argv)).stdout.includes("200 OK") ? "open" : "closed";
  };
  const becomes = (from: string, to: string, state: string) =>
    expect.poll(() => connection(from, to), { ...soon, message: `${from} → ${to}` }).toBe(state);

  test("connect their Pods in both directions, with both IP families", async () => {
    for (const address of addresses.web ?? []) await fetches(founder, "near", address, "web");
    for (const address of addresses.near ?? []) await fetches(founder, "web", address, "near");
    expect([web(4), web(6)]).toEqual([expect.stringMatching(/^10\.1\.1\./), expect.stringMatching(/^fd01::1/)]);
  });

  test("lets a node reach the other node's Pods", async () => {
    const argv = ["curl", "-sS", "--max-time", "5", `http://${web()}/cgi-bin/hostname`];
    await expect.poll(async () => (await founder.tryRun(argv)).stdout, soon).toContain("web");
  });

  test("transfer more than fits into a packet", async () => {
    const size = 3_000_000;
    await kubectl(founder, "exec", "web", "--", "sh", "-c", `head -c ${size} /dev/zero >/www/large`);
    const request = `printf 'GET /large HTTP/1.0\\r\\n\\r\\n' | nc -w 20 ${web()} 80 | wc -c`;
    const read = async () => Number(await kubectl(founder, "exec", "near", "--", "sh", "-c", request));
    expect(await read()).toBeGreaterThan(size);
  });

  test("accept packets of the tunnel from nodes alone", async () => {
    const rules = async () => (await worker.run("nft", "list", "table", "inet", "k8sd-tunnels")).stdout;
    await expect
      .poll(() => rules().catch(String), soon)
      .toContain("udp dport 8472 ip saddr != { 10.77.0.1, 10.78.0.1 }");
  });

  test("a policy denies all connections to Pods, except from their own node", async () => {
    await apply(denyAll);
    await becomes("near", web(), "closed");
    await becomes("neighbour", web(), "closed");
    await becomes("near", web(6), "closed");
    expect(await connection("web", web())).toBe("open");
    const argv = ["curl", "-sS", "--max-time", "5", `http://${web()}/cgi-bin/hostname`];
    expect((await worker.run(...argv)).stdout).toContain("web");
  });

  test("another policy allows some of them, also while k8sd is down", async () => {
    await kubectl(founder, "label", "pod", "near", "role=client");
    await apply(allowClients);
    await becomes("near", web(), "open");
    await becomes("near", web(6), "open");
    await worker.run("systemctl", "stop", "k8sd");
    expect(await connection("near", web())).toBe("open");
    expect(await connection("neighbour", web())).toBe("closed");
    await worker.run("systemctl", "start", "k8sd");
  });

  test("a restarted firewall does not open what policies deny", async () => {
    await worker.run("nft", "delete", "table", "inet", "k8sd-policies");
    await becomes("neighbour", web(), "closed");
    await kubectl(founder, "delete", "networkpolicy", "--all");
    await becomes("neighbour", web(), "open");
  });

  test("reports a firewall that closes the port of the tunnel", async () => {
    const rule = "INPUT -p udp --dport 8472 -j DROP";
    const fault = {
      make: `iptables -I ${rule}`,
      undo: `iptables -D ${rule}`,
      says: ["Pods of w1", "accept UDP port 8472"],
    };
    await isTold(worker, fault, founder);
  });

  test("leaves neither tunnel nor rules on a machine that left", async () => {
    await apply(denyAll);
    await expect.poll(async () => (await worker.run("nft", "list", "tables")).stdout, soon).toContain("k8sd-policies");
    const { exitCode, stderr } = await k8s(worker, ["leave"]);
    expect(exitCode, stderr).toBe(0);
    expect((await worker.run("nft", "list", "tables")).stdout).not.toContain("k8sd");
    expect((await worker.run("ip", "link")).stdout).not.toContain("k8sd");
  });
});
