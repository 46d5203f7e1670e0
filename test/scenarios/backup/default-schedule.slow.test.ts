import { afterAll, beforeAll, describe, expect, test } from "vitest";
import { bootstrap, k8s } from "../../expect-node.ts";
import { hostsUnavailable } from "../../hosts/available.ts";
import type { Host } from "../../hosts/types.ts";
import { createNode } from "../../node.ts";
import { stagedForTests } from "../../stage.ts";
import { put, read } from "./keys.ts";

const reason = hostsUnavailable();
if (reason !== undefined) console.log(`skipped: ${reason}`);

const folder = "/var/snap/k8s/common/snapshots";
const soon = { timeout: 120_000, interval: 2_000 };

describe.skipIf(reason !== undefined)("the default schedule of snapshots", () => {
  let host: Host;
  beforeAll(async () => {
    host = await createNode({ name: "n1", staged: await stagedForTests(), flags: ["--agent-only"] });
    await bootstrap(host);
  });
  afterAll(() => host?.[Symbol.asyncDispose]());

  const output = async (...argv: string[]): Promise<string> => {
    const { stdout, stderr } = await k8s(host, argv);
    return stdout + stderr;
  };
  const listed = async () => {
    const { stdout } = await host.run("k8s", "snapshot", "list", "--output-format", "json");
    return (JSON.parse(stdout) as { snapshots: { path: string; content: { origin: string } }[] }).snapshots;
  };
  const origins = async () => (await listed()).map(({ content }) => content.origin);

  /** Reads and writes k8sd's own records. */
  async function ledger(...argv: string[]): Promise<string> {
    const client = "/var/snap/k8s/common/var/lib/k8sd/state/datastore-client";
    const tls = ["--cacert", "/etc/kubernetes/pki/etcd/ca.crt", "--cert", `${client}.crt`, "--key", `${client}.key`];
    const etcdctl = ["/snap/k8s/current/bin/etcdctl", "--endpoints", "https://127.0.0.1:2379"] as const;
    return (await host.run(...etcdctl, ...tls, ...argv)).stdout;
  }

  /** Stands for the hours until the next snapshot. */
  async function makeDue(change: object = {}): Promise<void> {
    const key = "k8sd/snapshots/schedule";
    const schedule = JSON.parse(await ledger("get", key, "--print-value-only")) as object;
    await ledger("put", key, JSON.stringify({ ...schedule, firstAt: 0, ...change }));
    await ledger("del", "k8sd/snapshots/taken");
  }

  test("saves nothing and notes nothing right after the bootstrap", async () => {
    expect(await output("snapshot", "schedule")).toContain(`every 12h0m0s to ${folder} on n1; the newest 5`);
    expect(await listed()).toEqual([]);
    expect(await output("status")).not.toContain("snapshot");
  });

  test("does not fill the disk, and the status says why there is no snapshot", async () => {
    await host.run("sh", "-c", `mkdir -p ${folder} && mount -t tmpfs -o size=1G small ${folder}`);
    await makeDue();
    await expect.poll(() => output("status"), soon).toMatch(/no scheduled snapshot was saved yet.*free disk space/s);
    await host.run("umount", folder);
  });

  test("saves a snapshot that restores without a key file, and notes where its key is", async () => {
    await put(host, "kept", "value");
    await makeDue();
    await expect.poll(() => output("status"), soon).toContain("their key exist only on n1");
    expect(await output("status")).toMatch(/cluster status: +ready/);
    expect((await host.run("stat", "-c", "%a", `${folder}/local.key`)).stdout.trim()).toBe("600");
    await put(host, "later", "lost");
    const [{ path } = { path: "" }] = await listed();
    await host.run("k8s", "snapshot", "restore", path, "--yes");
    expect([await read(host, "kept"), await read(host, "later")]).toEqual(["value", ""]);
  });

  test("never deletes manual snapshots, and the note ends with the administrator's key", async () => {
    // The restored schedule is due again.
    await expect.poll(origins, soon).toEqual(["scheduled", "scheduled"]);
    await expect.poll(() => output("status"), soon).toContain("their key exist only on n1");
    await host.run("k8s", "snapshot", "key", "--out", "/root/cluster.key");
    await host.run("k8s", "snapshot", "save");
    await makeDue({ keep: 1 });
    await expect.poll(origins, soon).toEqual(["manual", "scheduled"]);
    expect(await output("status")).not.toContain("snapshot");
  });
});
