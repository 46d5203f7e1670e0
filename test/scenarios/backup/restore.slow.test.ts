import { copyFile } from "node:fs/promises";
import { join } from "node:path";
import { afterAll, beforeAll, describe, expect, test } from "vitest";
import { expectAgreement } from "../../expect-agreement.ts";
import { becomesReady, bootstrap, k8s } from "../../expect-node.ts";
import { hostsUnavailable } from "../../hosts/available.ts";
import type { Network } from "../../hosts/network.ts";
import type { Host } from "../../hosts/types.ts";
import { callDaemon, createNode, createNodeNetwork, waitForDaemon } from "../../node.ts";
import { stagedForTests } from "../../stage.ts";
import { etcdMembers, joins, joinToken, members } from "../membership/join/nodes.ts";
import { epochOf } from "../recovery/three.ts";
import { put, read, revisionOf } from "./keys.ts";
import { expectCompacted, keyFile, restore, save } from "./snapshots.ts";

const reason = hostsUnavailable();
if (reason !== undefined) console.log(`skipped: ${reason}`);

async function bring(from: Host, to: Host, path: string): Promise<string> {
  await copyFile(join(from.root, path), join(to.root, "root/snapshot"));
  await copyFile(join(from.root, keyFile), join(to.root, keyFile));
  return "/root/snapshot";
}

describe.skipIf(reason !== undefined)("a restore from a snapshot", () => {
  let network: Network;
  let n1: Host;
  let n2: Host;
  let n3: Host;

  beforeAll(async () => {
    const staged = await stagedForTests();
    network = await createNodeNetwork(staged);
    const create = (name: string): Promise<Host> => createNode({ name, staged, network, flags: ["--agent-only"] });
    [n1, n2, n3] = await Promise.all([create("n1"), create("n2"), create("n3")]);
    await bootstrap(n1);
    await put(n1, "kept", "value");
    expect((await k8s(n1, ["snapshot", "key", "--out", keyFile])).exitCode).toBe(0);
  });
  afterAll(async () => {
    await Promise.all([n1, n2, n3].map((host) => host?.[Symbol.asyncDispose]()));
    await network?.[Symbol.asyncDispose]();
  });

  test("encrypts secrets with the current seal key again when the snapshot is older than the key", async () => {
    const path = await save(n1);
    const changed = await k8s(n1, ["datastore", "rotate-key", "--timeout", "120s"]);
    expect([changed.exitCode, changed.stderr]).toEqual([0, expect.anything()]);
    const [, id = ""] = /^The key ([0-9a-f]{16}) encrypts/.exec(changed.stdout) ?? [];
    await restore(n1, path);
    await becomesReady(n1);
    expect(await read(n1, "kept")).toBe("value");
    const sealKey = async () => {
      const { stdout } = await k8s(n1, ["datastore", "status", "--output-format", "json"]);
      return stdout === "" ? undefined : (JSON.parse(stdout) as { "seal-key"?: unknown })["seal-key"];
    };
    await expect.poll(sealKey, { timeout: 120_000, interval: 1_000 }).toEqual({ id, "waiting-for": [] });
    // Needs secrets from the datastore and from the node, whose key file may still contain the old key for a moment.
    const saves = async () => (await k8s(n1, ["snapshot", "save"])).stderr;
    await expect.poll(saves, { timeout: 60_000, interval: 2_000 }).not.toContain("Error");
  });

  test("works on a machine without a cluster, from SQLite to etcd", async () => {
    const path = await bring(n1, n2, await save(n1));
    const before = await revisionOf(n1);
    await n1.cutPower();
    expect(await restore(n2, path, "--engine", "etcd")).toContain(
      "Removed control planes, which can join again as new nodes: n1.",
    );
    await becomesReady(n2);
    expect(await read(n2, "kept")).toBe("value");
    expect(await epochOf(n2)).toBe(3);
    expect(await revisionOf(n2)).toBeGreaterThan(before + 1_000_000_000);
    await expectCompacted(n2, before);
    await expect.poll(() => members(n2), { timeout: 30_000 }).toEqual({ n2: "active" });
    const { stdout } = await k8s(n2, ["datastore", "status", "--output-format", "json"]);
    expect((JSON.parse(stdout) as { engine: string }).engine).toBe("etcd");
  });

  test("works on a machine without a cluster, from etcd to SQLite, and again after 'k8s leave'", async () => {
    await put(n2, "on-etcd", "too");
    const path = await bring(n2, n3, await save(n2));
    await n2.cutPower();
    await restore(n3, path, "--engine", "sqlite");
    await becomesReady(n3);
    expect([await read(n3, "kept"), await read(n3, "on-etcd")]).toEqual(["value", "too"]);
    expect(await epochOf(n3)).toBe(4);
    const left = await k8s(n3, ["leave", "--force"]);
    expect(left.exitCode, left.stderr).toBe(0);
    await restore(n3, path, "--engine", "etcd");
    await becomesReady(n3);
  });

  test("works on the same node with etcd", async () => {
    const path = await save(n3);
    await put(n3, "later", "given up");
    const before = await revisionOf(n3);
    await restore(n3, path);
    await becomesReady(n3);
    expect([await read(n3, "on-etcd"), await read(n3, "later")]).toEqual(["too", ""]);
    await expectCompacted(n3, before);
  });

  test("needs --force while another control plane answers, which is removed and can join again", async () => {
    await n1.boot();
    await waitForDaemon(n1);
    expect(await k8s(n1, ["leave", "--force"])).toMatchObject({ exitCode: 0 });
    await joins(n1, "n1", await joinToken(n3, "n1"));
    const path = await save(n3);
    const refused = await k8s(n3, ["snapshot", "restore", path, "--key-file", keyFile, "--yes"]);
    expect([refused.exitCode, refused.stderr]).toEqual([
      1,
      expect.stringContaining("n1 answer and have the cluster's"),
    ]);
    await restore(n3, path, "--force");
    await becomesReady(n3);
    expect(await members(n3)).toEqual({ n3: "active" });
    expect(await etcdMembers(n3)).toEqual({ n3: "voter" });
    const standing = async (): Promise<string> => (await callDaemon(n1, "GET", "/1.0/k8sd/node")).error;
    await expect.poll(standing, { timeout: 90_000, interval: 1_000 }).toContain("not yet initialized");
    await joins(n1, "n1", await joinToken(n3, "n1"));
    await expectAgreement([n1, n3], { timeoutMs: 60_000 });
    expect(await read(n1, "on-etcd")).toBe("too");
  });
});
