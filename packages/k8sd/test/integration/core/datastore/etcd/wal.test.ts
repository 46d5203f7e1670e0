import { type ChildProcess, spawn } from "node:child_process";
import { once } from "node:events";
import { cp, open, readdir, rm } from "node:fs/promises";
import { dirname, join } from "node:path";
import { createEtcdClient } from "@k8sd/datastore/client/client.ts";
import { afterAll, beforeAll, describe, expect, test } from "vitest";
import { temporaryFolder } from "../../../../../../datastore/test/support/engine-process.ts";
import { freePorts } from "../../../../../../datastore/test/support/free-ports.ts";
import { always } from "../../../../../../datastore/test/support/writes.ts";
import { restoreEtcd } from "../../../../../src/core/datastore/etcd/restore.ts";
import { commitWholeWal, readWalPosition } from "../../../../../src/core/datastore/etcd/wal.ts";
import { createRun } from "../../../../../src/core/host/run.ts";
import { createTestCluster, etcdProgram, type TestCluster } from "./cluster.ts";

const writes = 40;

describe.skipIf(etcdProgram === undefined)("the WAL of an etcd member", () => {
  const cleanup = new AsyncDisposableStack();
  let cluster: TestCluster;
  let survivor: string;
  let folder: string;

  beforeAll(async () => {
    folder = cleanup.use(await temporaryFolder()).path;
    cluster = cleanup.use(await createTestCluster());
    await cluster.join("n2");
    const [n1, n2] = await Promise.all([cluster.member("n1"), cluster.member("n2")]);
    const { members } = await cluster.members.list(cluster.call());
    const status = members.find(({ name }) => name === "n1")?.health;
    expect(status?.ok).toBe(true);
    await write(cluster, n1.clientUrl);
    await Promise.all([n1.kill(), n2.kill()]);
    survivor = n2.data;
  });
  afterAll(() => cleanup.disposeAsync());

  /** Each test gets its own copy. */
  async function copyOf(name: string): Promise<string> {
    const copy = join(folder, name);
    await cp(survivor, copy, { recursive: true });
    return copy;
  }

  test("has a readable end, also with a truncated last record and with trailing garbage", async () => {
    const data = await copyOf("torn");
    const log = await readWalPosition(data);
    expect(log?.index).toBeGreaterThan(writes);
    expect(log?.committed).toBeLessThanOrEqual(log?.index ?? 0);
    const [file = ""] = (await readdir(join(data, "member/wal"))).filter((name) => name.endsWith(".wal"));
    const handle = await open(join(data, "member/wal", file), "r+");
    const { buffer } = await handle.read(Buffer.alloc(4_000_000), 0, 4_000_000, 0);
    const end = buffer.findLastIndex((byte) => byte !== 0) + 1;
    const garbage = Buffer.concat([Buffer.from([40, 0, 0, 0, 0, 0, 0, 0]), Buffer.alloc(40, 7)]);
    await handle.write(garbage, 0, garbage.length, Math.ceil(end / 8) * 8);
    expect(await readWalPosition(data)).toEqual(log);
    await handle.write(Buffer.alloc(8, 0xff), 0, 8, end - 12);
    await handle.close();
    expect((await readWalPosition(data))?.index).toBeLessThanOrEqual(log?.index ?? 0);
  });

  test("is undefined when the member has never run", async () => {
    expect(await readWalPosition(join(folder, "nothing"))).toBeUndefined();
    await expect(commitWholeWal(join(folder, "nothing"))).rejects.toThrow(/contains no WAL of etcd/);
  });

  test("is applied completely by a cluster of one after commitWholeWal, and a restore raises its revisions", async () => {
    const data = await copyOf("confirmed");
    const log = await commitWholeWal(data);
    expect(log.committed).toBe(log.index);
    expect(await readWalPosition(data)).toEqual(log);
    // Idempotent.
    expect(await commitWholeWal(data)).toEqual(log);
    const before = await valuesOf(data, "--force-new-cluster");
    expect(before.values).toEqual(Array.from({ length: writes }, (_, index) => `v${index}`));
    const rebuilt = join(folder, "rebuilt");
    await restoreEtcd(createRun({}), {
      bin: dirname(etcdProgram ?? ""),
      from: join(data, "member/snap/db"),
      to: rebuilt,
      name: "n2",
      peerUrl: "http://127.0.0.1:1",
      clusterToken: "again",
      signal: AbortSignal.timeout(240_000),
    });
    const after = await valuesOf(rebuilt);
    expect(after.values).toEqual(before.values);
    expect(after.revision).toBe(before.revision + 1_000_000_000);
    expect(after.memberId).not.toBe(before.memberId);
  });

  /** Runs an etcd on this data for a moment, as a cluster of one. */
  async function valuesOf(data: string, ...flags: string[]) {
    const [client, peer] = await freePorts(2);
    const url = `http://127.0.0.1:${client}`;
    const args = ["--name", "n2", "--data-dir", data, "--log-level", "fatal", ...flags];
    args.push("--listen-client-urls", url, "--advertise-client-urls", url);
    args.push("--listen-peer-urls", `http://127.0.0.1:${peer}`);
    const child: ChildProcess = spawn(etcdProgram ?? "etcd", args, { stdio: ["ignore", "ignore", "inherit"] });
    try {
      await using store = createEtcdClient({ endpoints: [url] });
      await expect.poll(async () => (await store.status()).leader, { timeout: 120_000 }).not.toBe(0n);
      const { kvs, revision } = await store.range({ prefix: "k" }, { sort: { by: "create", order: "ascend" } });
      const { memberId } = await store.status();
      return { values: kvs.map(({ value }) => Buffer.from(value).toString()), revision, memberId };
    } finally {
      child.kill("SIGTERM");
      await once(child, "exit");
      await rm(join(data, "member/wal/0.tmp"), { force: true });
    }
  }
});

async function write(cluster: TestCluster, url: string): Promise<void> {
  await using store = createEtcdClient({ endpoints: [url], tls: cluster.tls });
  for (let index = 0; index < writes; index += 1) {
    await store.txn(always({ op: "put", key: `k${index}`, value: `v${index}` }));
  }
}
