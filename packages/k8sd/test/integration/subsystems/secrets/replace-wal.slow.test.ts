import { readdir, readFile } from "node:fs/promises";
import { join } from "node:path";
import { createEtcdClient } from "@k8sd/datastore/client/client.ts";
import { describe, expect, test } from "vitest";
import { createMemberCalls } from "../../../../src/core/datastore/etcd/member-calls.ts";
import { replaceWal, walOf } from "../../../../src/subsystems/secrets/erase/replace-wal.ts";
import { createTestCluster, etcdProgram } from "../../core/datastore/etcd/cluster.ts";

const canary = "canary-in-plain-text";
const key = "/registry/secrets/default/canary";

async function filesWithCanary(directory: string): Promise<readonly string[]> {
  const found: string[] = [];
  for (const entry of await readdir(directory, { recursive: true, withFileTypes: true })) {
    if (entry.isFile() && (await readFile(join(entry.parentPath, entry.name))).includes(canary)) found.push(entry.name);
  }
  return found;
}

describe.skipIf(etcdProgram === undefined)("a real etcd", () => {
  test("deletes the WAL with a Secret in plain text, changes no data, and starts again after a kill", async () => {
    const signal = AbortSignal.timeout(240_000);
    await using cluster = await createTestCluster();
    await expect.poll(() => cluster.members.list({ ...cluster.call(), settled: true })).toBeDefined();
    const member = await cluster.member("n1");
    const options = { endpoints: [member.clientUrl], tls: cluster.tls };
    await using datastore = createEtcdClient(options);
    const put = (value: string) => datastore.txn({ success: [{ op: "put", key, value }] });
    await put(`k8s\0\n\x0c\n\x02v1\x12\x06Secret${canary}`);
    const { revision } = await put("k8s:enc:secretbox:v1:key:");
    const calls = createMemberCalls(options);
    await calls.compact(member.clientUrl, revision, signal);
    await calls.defragment(member.clientUrl, 60_000, signal).finally(calls.close);
    expect(await filesWithCanary(member.data)).toEqual([expect.stringMatching(/\.wal$/)]);

    const wal = walOf(new Map(), member.data);
    if (wal === undefined) throw new Error("no WAL");
    let fills = 0;
    const prepare = async (): Promise<void> => void fills++;
    await replaceWal(wal, { datastore, prepare }, signal);
    expect(await filesWithCanary(member.data)).toEqual([]);
    await replaceWal(wal, { datastore, prepare }, signal);
    expect(fills).toBe(1);

    await member.kill();
    member.start({ n1: member.peerUrl }, "new");
    await expect.poll(() => datastore.range({ prefix: "/" })).toMatchObject({ revision, count: 1 });
  });
});
