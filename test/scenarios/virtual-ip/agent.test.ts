import { afterAll, beforeAll, describe, expect, test } from "vitest";
import { k8s, statusText } from "../../expect-node.ts";
import { hostsUnavailable } from "../../hosts/available.ts";
import type { Host } from "../../hosts/types.ts";
import { createNode, createNodeNetwork, waitForDaemon } from "../../node.ts";
import { stagedForTests } from "../../stage.ts";
import { awaitHolder, awaitStandby, freeAddress, holdersOf, setVirtualIp, withKeepalived } from "../../virtual-ip.ts";

const reason = hostsUnavailable();
if (reason !== undefined) console.log(`skipped: ${reason}`);

const patience = { timeout: 90_000, interval: 1_000 };
const unit = "k8s-k8s-virtual-ip";
const output = async (host: Host, ...argv: string[]): Promise<string> => (await host.run("k8s", ...argv)).stdout.trim();
const shell = async (host: Host, script: string): Promise<string> => (await host.run("sh", "-c", script)).stdout.trim();
const names = (host: Host, file: string): Promise<string> =>
  shell(host, `openssl x509 -in /etc/kubernetes/pki/${file}.crt -noout -ext subjectAltName`);
const leftovers = (host: Host): Promise<string> =>
  shell(host, "find /run /etc/systemd /var/snap -name '*keepalived*' -o -name '*virtual-ip*'; pgrep keepalived || :");

describe.skipIf(reason !== undefined)("a virtual IP with keepalived, without Kubernetes", () => {
  const stack = new AsyncDisposableStack();
  let a: Host;
  let b: Host;
  let c: Host;
  let address: string;
  let all: readonly [Host, ...Host[]];
  const except = (host: Host): readonly Host[] => all.filter((each) => each !== host);
  const refusal = async (...settings: string[]): Promise<string> => (await k8s(a, ["set", ...settings])).stderr;

  /** Applies a statement of nftables to the advertisements that the hosts receive. */
  async function onVrrp(statement: string): Promise<void> {
    const chain =
      "add table ip vrrp; add chain ip vrrp received { type filter hook input priority 0; }; flush table ip vrrp";
    for (const host of all) await host.run("nft", `${chain}; add rule ip vrrp received meta l4proto 112 ${statement}`);
  }

  beforeAll(async () => {
    const staged = await withKeepalived(await stagedForTests());
    const network = stack.use(await createNodeNetwork(staged, { ipv6Subnet: "fd77::/64" }));
    const node = async (name: string) =>
      stack.use(await createNode({ staged, name, network, flags: ["--agent-only"] }));
    [a, b, c] = await Promise.all([node("a"), node("b"), node("c")]);
    all = [a, b, c];
    address = freeAddress(a);
  });
  afterAll(() => stack.disposeAsync());

  test("comes from a bootstrap file, unless another machine has it", async () => {
    const bootstrap = (ip: string) =>
      k8s(a, ["bootstrap", "--address", a.address, "--file", "-"], {
        stdin: `{ datastore-type: etcd, cluster-config: { api: { virtual-ip: ${ip} } } }`,
      });
    expect((await bootstrap(b.address)).stderr).toMatch(/another machine \(\S+\) uses/);
    expect(await bootstrap(address)).toMatchObject({ exitCode: 0 });
    await awaitHolder(address, [a]);
    expect(await output(a, "config")).toContain(`server: https://${address}:6443`);
    expect(await names(a, "apiserver")).toContain(`IP Address:${address}`);
    expect(await names(a, "kubelet")).not.toContain(address);
  });

  test("leads new nodes to the cluster, and stays with its holder while they join", async () => {
    for (const host of [b, c]) {
      const token = JSON.parse(atob(await output(a, "get-join-token", host.name))) as { join_addresses: string[] };
      expect(token.join_addresses).toContain(`${address}:6400`);
      // As in a token whose control planes have been replaced since.
      const targets = [`${freeAddress(a, 199)}:6400`, `${address}:6400`];
      const outdated = btoa(JSON.stringify({ ...token, join_addresses: targets }));
      await output(host, "join-cluster", outdated, "--name", host.name, "--address", host.address, "--timeout", "4m");
      expect(await names(host, "apiserver")).toContain(`IP Address:${address}`);
    }
    await awaitStandby(all);
    await expect.poll(() => c.journal(unit), patience).toContain("Entering BACKUP STATE");
    await awaitHolder(address, all);
    expect((await a.journal(unit)).match(/Starting Keepalived/g)).toHaveLength(1);
  });

  test("refuses addresses that are in use, in a pool or in another network", async () => {
    const taken = freeAddress(a, 201);
    await b.run("ip", "address", "add", `${taken}/32`, "dev", "eth0");
    expect(await refusal(`api.virtual-ip=${taken}`)).toContain(`on b: its interface eth0 has ${taken} already`);
    expect(await refusal(`api.virtual-ip=${a.network.gateway}`)).toContain("another machine");
    expect(await refusal(`api.virtual-ip=${c.address}`)).toContain("belongs to c");
    expect(await refusal("api.virtual-ip=192.0.2.1")).toContain("is no host address in its network");
    expect(await refusal(`load-balancer.cidrs=${address}/32`)).toContain("of load-balancer.cidrs");
    expect(await output(a, "get", "api.virtual-ip")).toBe(address);
    const holder = await awaitHolder(address, all);
    expect((await k8s(holder, ["set-address", address])).stderr).toContain("it is the virtual IP");
    expect(await output(holder, "add-node", "--format", "short")).not.toContain(address);
  });

  test("moves when its holder loses power", async () => {
    const holder = await awaitHolder(address, all);
    await holder.cutPower();
    const next = await awaitHolder(address, except(holder));
    expect(await shell(next, `curl -sk https://${address}:6400/core/1.0`)).toContain(`"name":"${next.name}"`);
    await holder.boot();
    await waitForDaemon(holder);
    await awaitStandby(all);
  });

  test("leaves an unhealthy holder, and stays while no control plane is healthy", async () => {
    const signal = (hosts: readonly Host[], name: string) =>
      Promise.all(hosts.map((host) => host.run("systemctl", "kill", "--signal", name, "k8s-etcd")));
    const holder = await awaitHolder(address, all);
    await signal([holder], "STOP");
    const next = await awaitHolder(address, except(holder));
    await signal([next], "STOP");
    for (const host of all) await expect.poll(() => shell(host, "cat /run/k8sd-keepalived.health"), patience).toBe("1");
    await awaitHolder(address, all);
    await signal([holder, next], "CONT");
    await awaitStandby(all);
  });

  test("leaves a holder whose k8sd stays down", async () => {
    const holder = await awaitHolder(address, all);
    await holder.run("systemctl", "stop", "k8sd");
    await awaitHolder(address, except(holder));
    await holder.run("systemctl", "start", "k8sd");
    await waitForDaemon(holder);
  });

  test("has one holder again after keepalived was killed", async () => {
    const holder = await awaitHolder(address, all);
    await holder.run("systemctl", "kill", "--signal", "KILL", unit);
    await expect.poll(() => shell(holder, `systemctl show -P NRestarts ${unit}`), patience).toBe("1");
    await expect
      .poll(async () => (await holder.journal(unit)).split("Starting Keepalived").at(-1), patience)
      .toContain("STATE");
    await awaitHolder(address, all);
  });

  test("comes back after a network manager has deleted it or restarted the link", async () => {
    await (await awaitHolder(address, all)).run("ip", "address", "delete", `${address}/32`, "dev", "eth0");
    const holder = await awaitHolder(address, all);
    await holder.run("ip", "link", "set", "eth0", "down");
    await awaitHolder(address, except(holder));
    await shell(holder, `ip link set eth0 up; ip address replace ${holder.ipv6Address}/64 dev eth0 nodad`);
    await awaitStandby(all);
    await awaitHolder(address, all);
  });

  test("ignores routed advertisements, and reports that the election does not work", async () => {
    await onVrrp("ip ttl set 254");
    await expect.poll(() => statusText(a), patience).toContain(`hold the virtual IP ${address} at once. Allow VRRP`);
    await onVrrp("accept");
    await awaitHolder(address, all);
  });

  test("is handed over by 'k8s stop'", async () => {
    // A holder resigns with the priority 0.
    await onVrrp("@th,16,8 0 counter");
    const holder = await awaitHolder(address, all);
    await output(holder, "stop");
    expect(await holdersOf(address, [holder])).toEqual([]);
    const next = await awaitHolder(address, except(holder));
    expect(await shell(next, "nft list table ip vrrp")).toMatch(/packets [1-9]/);
    await output(holder, "start");
    await awaitStandby(all);
  });

  test("changes to an IPv6 address, beside the name of a load balancer", async () => {
    const old = address;
    // An earlier test has caused such messages on purpose.
    const log = `journalctl -u ${unit} --since @${Math.floor(Date.now() / 1_000)}`;
    ({ address } = await setVirtualIp(all, "fd77::200"));
    await expect.poll(async () => (await holdersOf(old, all)).length, patience).toBe(0);
    await output(a, "set", "api.address=K8s.Example.com");
    expect(await output(a, "config")).toContain("server: https://k8s.example.com:6443");
    await expect.poll(() => names(c, "apiserver"), patience).toContain("DNS:k8s.example.com");
    await awaitStandby(all);
    await awaitHolder(address, all);
    for (const host of all) expect(await shell(host, log)).not.toMatch(/TTL|invalid/i);
  });

  test("leaves nothing behind on a node that leaves, and after it is switched off", async () => {
    const holder = await awaitHolder(address, all);
    await output(holder, "leave", "--timeout", "4m");
    expect(await leftovers(holder)).toBe("");
    expect(await holdersOf(address, [holder])).toEqual([]);
    const next = await awaitHolder(address, except(holder));
    await output(next, "set", "api.virtual-ip=none", "api.address=");
    for (const host of except(holder)) await expect.poll(() => leftovers(host), patience).toBe("");
    expect(await holdersOf(address, all)).toEqual([]);
    expect(await output(next, "config")).toContain(`server: https://${next.address}:6443`);
    await expect.poll(() => shell(next, "ss -Htln sport = :6400"), patience).toContain(next.address);
  });
});
