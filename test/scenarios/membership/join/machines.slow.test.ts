import { cp, lstat, rm } from "node:fs/promises";
import { join as joinPath } from "node:path";
import { afterAll, beforeAll, describe, expect, test } from "vitest";
import { becomesReady, bootstrap, k8s, statusText } from "../../../expect-node.ts";
import { hostsUnavailable } from "../../../hosts/available.ts";
import type { Network } from "../../../hosts/network.ts";
import type { Host } from "../../../hosts/types.ts";
import { createNode, createNodeNetwork, waitForDaemon } from "../../../node.ts";
import { type Staged, stagedForTests } from "../../../stage.ts";
import { etcdConfig, join, joins, joinToken, members } from "./nodes.ts";

const reason = hostsUnavailable();
if (reason !== undefined) console.log(`skipped: ${reason}`);

const state = "var/snap/k8s/common/var/lib/k8sd/state";

/** Copies files between the disks of two machines while k8sd is stopped on both. */
async function clone(from: Host, to: Host, paths: readonly string[]): Promise<void> {
  await Promise.all([from, to].map((host) => host.run("systemctl", "stop", "k8sd")));
  for (const path of paths) {
    await rm(joinPath(to.root, path), { recursive: true, force: true });
    await cp(joinPath(from.root, path), joinPath(to.root, path), {
      recursive: true,
      preserveTimestamps: true,
      filter: async (file) => !(await lstat(file)).isSocket(),
    });
  }
  for (const host of [from, to]) {
    await host.run("systemctl", "start", "k8sd");
    await waitForDaemon(host);
  }
}

describe.skipIf(reason !== undefined)("machines of a cluster", () => {
  let staged: Staged;
  let network: Network;
  let a: Host;
  const open = new AsyncDisposableStack();
  const machine = async (name: string): Promise<Host> =>
    open.use(await createNode({ staged, network, name, flags: ["--agent-only"] }));

  beforeAll(async () => {
    staged = await stagedForTests();
    network = open.use(await createNodeNetwork(staged));
    a = await machine("a");
  });
  afterAll(() => open.disposeAsync());

  test("have names of at most 63 characters, which is said at once", async () => {
    const long = `${"a".repeat(40)}.${"b".repeat(23)}`;
    await a.run("hostname", long);
    const refusals = [
      await k8s(a, ["bootstrap"]),
      await k8s(a, ["bootstrap", "--name", "x".repeat(100)]),
      await k8s(a, ["join-cluster", "token"]),
    ];
    await a.run("hostname", "a");
    for (const { exitCode, stderr } of refusals) {
      expect(exitCode).toBe(1);
      expect(stderr).toContain("Give the node a name of at most 63 characters with --name");
    }
    await bootstrap(a, etcdConfig);
    expect((await k8s(a, ["get-join-token", long])).stderr).toContain("at most 63 characters");
    const b = await machine("b");
    await joins(b, long.slice(1), await joinToken(a, "--worker"));
    expect(await members(a)).toEqual({ a: "active", [long.slice(1)]: "active" });
  });

  test("can be made from one image that has k8sd installed", async () => {
    const [p, q, r] = [await machine("p"), await machine("q"), await machine("r")];
    const installed = [`${state}/node.key`, `${state}/node.db`];
    await clone(p, q, installed);
    await clone(p, r, [...installed, "etc/machine-id"]);
    await joins(p, "p", await joinToken(a, "p"));
    await joins(q, "q", await joinToken(a, "--worker"));
    expect(await members(a)).toMatchObject({ a: "active", p: "active", q: "active" });

    // Without a machine ID of its own, r cannot know what it is.
    const status = () => statusText(a);
    await expect.poll(status, { timeout: 60_000 }).toMatch(/^p +control-plane .* alive/m);
    const token = await joinToken(a, "--worker");
    const { stderr } = await join(r, "r", token);
    expect(stderr).toContain(`this machine is a copy of p, which answers at ${p.address}`);
    const command = /an ID of its own with '([^']+)', restart k8sd/.exec(stderr)?.[1] ?? "";
    await r.run("sh", "-ec", command);
    await r.run("systemctl", "restart", "k8sd");
    await waitForDaemon(r);
    await joins(r, "r", token);
  });

  test("a copy of a member leaves the member alone, and becomes a node of its own with one command", async () => {
    const copy = await machine("copy");
    await clone(a, copy, ["var/snap/k8s", "etc/kubernetes"]);
    await becomesReady(a);
    const told = await statusText(copy);
    expect(told).toContain(`this machine is a copy of a, which runs at ${a.address}:6400`);
    expect(told).toContain("run 'k8s leave' here");
    for (const command of ["start", "stop"])
      expect((await k8s(copy, [command])).stderr).toContain(`cannot ${command} the node: this machine is a copy of a`);
    expect((await k8s(copy, ["leave"])).exitCode).toBe(0);
    await joins(copy, "copy", await joinToken(a, "--worker"));
    expect(await members(a)).toMatchObject({ a: "active", p: "active", copy: "active" });
    await becomesReady(a);
  });

  test("one that was installed anew gets its old name after one command, which is told when the old one is silent", async () => {
    const old = await machine("w1");
    await joins(old, "w1", await joinToken(a, "--worker"));
    const status = () => statusText(a);
    await expect.poll(status, { timeout: 60_000 }).toMatch(/^w1 +worker .* alive/m);
    const refused = async () => (await k8s(a, ["get-join-token", "w1", "--worker"])).stderr;
    expect(await refused()).toContain('a node with this name is already part of the cluster: "w1"');
    expect(await refused()).not.toContain("remove-node");
    await old.destroy();
    await expect.poll(refused, { timeout: 60_000 }).toMatch(/w1 has been silent since \d.*'k8s remove-node w1'/);
    const anew = await machine("w1");
    const token = await joinToken(a, "--worker");
    expect((await join(anew, "w1", token)).stderr).toMatch(/w1 has been silent since \d.*'k8s remove-node w1'/);
    expect((await k8s(a, ["remove-node", "w1"])).exitCode).toBe(0);
    await joins(anew, "w1", token);
  });
});
