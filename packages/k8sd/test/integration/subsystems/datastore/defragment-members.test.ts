import { spawn } from "node:child_process";
import { once } from "node:events";
import { join } from "node:path";
import { createEtcdClient } from "@k8sd/datastore/client/client.ts";
import type { Datastore } from "@k8sd/datastore/client/datastore.ts";
import { afterAll, beforeAll, describe, expect, test, vi } from "vitest";
import { startEngine, temporaryFolder } from "../../../../../datastore/test/support/engine-process.ts";
import { findProgram } from "../../../../../datastore/test/support/etcd-process.ts";
import { freePorts } from "../../../../../datastore/test/support/free-ports.ts";
import { always } from "../../../../../datastore/test/support/writes.ts";
import { createMemberCalls, type MemberCalls } from "../../../../src/core/datastore/etcd/member-calls.ts";
import { maintainEtcd } from "../../../../src/subsystems/datastore/defragment-members.ts";

const cleanup = new AsyncDisposableStack();
let folder: string;
beforeAll(async () => {
  folder = cleanup.use(await temporaryFolder()).path;
});
afterAll(() => cleanup.disposeAsync());

const quota = ["--quota-backend-bytes", String(16 * 1024 * 1024)];

async function embedded(): Promise<string> {
  const engine = await startEngine([
    "--data-dir",
    join(folder, "ours"),
    "--listen-client-urls",
    "http://127.0.0.1:0",
    ...quota,
  ]);
  cleanup.use(engine);
  return engine.endpoint;
}

async function realEtcd(program: string): Promise<string> {
  const [client, peer] = (await freePorts(2)).map((port) => `http://127.0.0.1:${port}`);
  const args = ["--data-dir", join(folder, "etcd"), "--log-level", "fatal", "--unsafe-no-fsync", ...quota];
  args.push("--listen-client-urls", `${client}`, "--advertise-client-urls", `${client}`);
  args.push("--listen-peer-urls", `${peer}`, "--initial-advertise-peer-urls", `${peer}`);
  args.push("--initial-cluster", `default=${peer}`);
  const child = spawn(program, args, { stdio: ["ignore", "ignore", "inherit"] });
  cleanup.defer(async () => {
    const exited = once(child, "exit");
    if (child.kill("SIGKILL")) await exited;
  });
  return `${client}`;
}

const etcd = findProgram("etcd");
const servers = [
  { name: "the embedded engine", start: embedded, isMissing: false },
  { name: "etcd", start: () => realEtcd(etcd ?? "etcd"), isMissing: etcd === undefined },
];

describe.each(servers)("maintenance of $name", ({ start, isMissing }) => {
  if (isMissing) {
    test("needs etcd", ({ skip }) => skip("no etcd in K8SD_TEST_ETCD or PATH"));
    return;
  }
  let endpoint: string;
  let store: Datastore;
  let calls: MemberCalls;
  beforeAll(async () => {
    endpoint = await start();
    store = cleanup.use(createEtcdClient({ endpoints: [endpoint] }));
    calls = createMemberCalls({ endpoints: [endpoint] });
    cleanup.defer(() => calls.close());
    await vi.waitFor(() => store.range({ key: "up" }), { timeout: 120_000 });
  });

  const log = { info: () => {}, warn: () => {} };
  const signal = AbortSignal.timeout(240_000);
  const upkeep = () => maintainEtcd({ calls, log }, endpoint, signal);
  /** Small values: large ones would leave much of etcd's file unused, because each write copies whole pages. */
  const put = (key: string) => store.txn(always({ op: "put", key, value: Buffer.alloc(16_000, 1) }));
  const fill = async (key: (round: number) => string) => {
    await expect(
      (async () => {
        for (let round = 0; round < 4_000; round++) await put(key(round));
      })(),
    ).rejects.toThrow("database space exceeded");
  };

  test("does nothing for a healthy datastore", async () => {
    await put("a");
    expect(await upkeep()).toEqual({ defragmented: [], full: "no" });
  });

  test("frees the space of overwritten values, so that a full datastore accepts writes again", async () => {
    await store.txn(always({ op: "put", key: "kept", value: "v" }));
    await fill(() => "same");
    expect(await upkeep()).toMatchObject({ defragmented: [expect.any(String)], full: "freed" });
    await put("after");
    expect((await store.range({ key: "kept" })).kvs[0]).toMatchObject({ version: 1 });
    expect(await upkeep()).toEqual({ defragmented: [], full: "no" });
  });

  test("leaves the alarm when the datastore is full of data in use", async () => {
    await fill((round) => `own/${round}`);
    expect(await upkeep()).toMatchObject({ full: "still full" });
    await expect(put("more")).rejects.toThrow("database space exceeded");
    await store.txn(always({ op: "delete", range: { prefix: "own/" } }));
    expect(await upkeep()).toMatchObject({ full: "freed" });
    await put("more");
  });
});
