import { setTimeout as delay } from "node:timers/promises";
import { afterAll, beforeAll, describe, expect, test } from "vitest";
import { startEngine, temporaryFolder } from "../support/engine-process.ts";
import { openWatchLog } from "./differential/watch-log.ts";
import { repeat, repeatMs } from "./history/repeat.ts";
import { expectSound } from "./history/sound.ts";
import { bytes, defaults, type EtcdCalls } from "./support/etcd-calls.ts";
import type { openConnection } from "./support/grpc-client.ts";
import { databaseArgs, type Postgres, startPostgres } from "./support/postgres.ts";
import { recordTwo, twoServers } from "./support/two-servers.ts";

const everything = { ...defaults.watch, key: bytes("\0"), rangeEnd: bytes("\0"), prevKv: true };

let postgres: Postgres;
beforeAll(async () => {
  postgres = await startPostgres();
});
afterAll(() => postgres?.[Symbol.asyncDispose]());

test("a store that must exist is not created in an empty database", async () => {
  await using folder = await temporaryFolder();
  const url = await postgres.database();
  const args = [
    ...(await databaseArgs(folder.path, url)),
    `--data-dir=${folder.path}`,
    "--listen-client-urls=http://127.0.0.1:0",
  ];
  const start = async (...more: string[]) => (await startEngine([...args, ...more])).kill("SIGTERM");
  const refusal = "the schema k8s_datastore of the PostgreSQL database is missing or empty";
  await expect(start("--must-exist")).rejects.toThrow(refusal);
  await start();
  await start("--must-exist");
  await postgres.run(url, "TRUNCATE k8s_datastore.state");
  await expect(start("--must-exist")).rejects.toThrow(refusal);
});

describe("two servers on one database", () => {
  test("send the writes of both to each watch, once and in order, and leave no gap between revisions", async () => {
    await using servers = await twoServers(postgres);
    const logs = servers.connections.map(openWatchLog);
    for (const log of logs) await log.create({ ...everything, startRevision: 2 });
    const writes = 60;
    const write = async (calls: EtcdCalls, name: string) => {
      for (let at = 0; at < writes; at++) {
        await calls.put({ ...defaults.put, key: bytes(`k${at % 7}`), value: bytes(`${name} ${at}`) });
        if (at % 5 === 0) await calls.remove({ ...defaults.remove, key: bytes(`k${(at + 3) % 7}`) });
      }
    };
    const writers = servers.calls.flatMap((calls, server) => [0, 1].map((each) => write(calls, `${server}.${each}`)));
    await Promise.all(writers);
    const { header } = await servers.calls[0].range({ ...defaults.range, key: bytes("k0") });
    const newest = header?.revision ?? 0;
    for (const log of logs) await log.progress(newest);
    const seen = logs.map((log) => (log.watches[0]?.events ?? []) as { kv: { modRevision: number } }[]);
    const revisions = (seen[0] ?? []).map(({ kv }) => kv.modRevision);
    expect(revisions).toEqual(Array.from({ length: newest - 1 }, (_, at) => at + 2));
    expect(newest).toBeGreaterThan(4 * writes);
    expect(seen[1]).toEqual(seen[0]);
    for (const log of logs) log.close();
  });

  test("read and write keys by index, although the statements were planned on empty tables", async () => {
    await using servers = await twoServers(postgres);
    const puts = 200;
    for (let at = 0; at < puts; at++) {
      await servers.calls[0].put({ ...defaults.put, key: bytes(`p${at}`), value: bytes("v") });
      const { kvs } = await servers.calls[1].range({ ...defaults.range, key: bytes(`p${at}`) });
      expect(kvs).toHaveLength(1);
    }
    const counts = async () => {
      const sql = `SELECT sum(idx_scan)::int AS by_index, sum(seq_tup_read)::int AS read FROM pg_stat_user_tables
        WHERE relname IN ('history', 'current')`;
      return (await postgres.run(servers.url, sql))[0] as { by_index: number; read: number };
    };
    // PostgreSQL publishes the statistics of a session only after the session was idle for a while.
    await expect.poll(async () => (await counts()).by_index, { timeout: 120_000 }).toBeGreaterThanOrEqual(puts);
    expect((await counts()).read).toBe(0);
  });

  test("do not use a cached key after the other server wrote", async () => {
    await using servers = await twoServers(postgres);
    const [first, second] = servers.calls;
    const put = async (calls: EtcdCalls, key: string, value: string) =>
      (await calls.put({ ...defaults.put, key: bytes(key), value: bytes(value), prevKv: true })).prevKv;
    const was = (value: string, version: number, createRevision: number) =>
      expect.objectContaining({ value: bytes(value), version, createRevision });
    // While only one server writes, each write soon takes a single statement.
    for (let at = 1; at <= 5; at++) await put(first, "k", `first ${at}`);
    const sql =
      "SELECT 1 FROM pg_stat_activity WHERE query LIKE '%NOT EXISTS (SELECT FROM current WHERE%' AND pid <> pg_backend_pid()";
    expect(await postgres.run(servers.url, sql)).toHaveLength(1);
    expect(await put(second, "k", "second")).toEqual(was("first 5", 5, 2));
    expect(await put(first, "k", "first 6")).toEqual(was("second", 6, 2));
    await second.remove({ ...defaults.remove, key: bytes("k") });
    expect(await put(first, "k", "first 7")).toBeUndefined();
    for (let at = 1; at <= 5; at++) await put(second, `new ${at}`, "new");
    expect(await put(second, "k", "second 2")).toEqual(was("first 7", 1, 10));
    const { kvs } = await first.range({ ...defaults.range, key: bytes("k") });
    expect(kvs).toEqual([was("second 2", 2, 10)]);
  });

  test("read each write that the other server acknowledged, and start new watches after it", async () => {
    await using servers = await twoServers(postgres);
    const [one, other] = servers.calls;
    for (let at = 0; at < 30; at++) {
      const value = bytes(String(at));
      const { header } = await one.put({ ...defaults.put, key: bytes("a"), value });
      const log = openWatchLog(servers.connections[1] as ReturnType<typeof openConnection>);
      const [{ kvs }, created] = await Promise.all([
        other.range({ ...defaults.range, key: bytes("a") }),
        log.create(everything),
      ]);
      expect(kvs[0]?.value).toEqual(value);
      expect((created as { header: number }).header).toBeGreaterThanOrEqual(header?.revision ?? 0);
      expect(log.watches[0]?.events ?? []).toEqual([]);
      log.close();
    }
  });

  test("renew leases on either server, and expire them also after the lease keeper was killed", async () => {
    await using servers = await twoServers(postgres);
    const [one, other] = servers.calls;
    await one.grant({ id: 7n, ttl: 10 });
    await one.put({ ...defaults.put, key: bytes("leased"), lease: 7n });
    const count = async () => (await other.range({ ...defaults.range, key: bytes("leased") })).count;
    for (let renewal = 0; renewal < 4; renewal++) {
      await delay(3_000);
      expect(await other.keepAlive(7n)).toMatchObject({ ttl: 10 });
    }
    expect(await count()).toBe(1);
    // The remaining server must expire the lease, whichever of them was the keeper.
    await servers.all[0]?.kill("SIGKILL");
    await expect.poll(count, { timeout: 120_000 }).toBe(0);
    expect(await other.life({ id: 7n, keys: false })).toMatchObject({ ttl: -1 });
  });

  test("free compacted revisions on one server, and on the other one after the first was killed", async () => {
    await using servers = await twoServers(postgres);
    const [one, other] = servers.calls;
    const rows = async () =>
      (await postgres.run(servers.url, "SELECT count(*)::int AS rows FROM k8s_datastore.history"))[0];
    const keepers = async () =>
      (
        await postgres.run(
          servers.url,
          `SELECT count(*)::int AS keepers FROM pg_locks WHERE locktype = 'advisory' AND granted
           AND classid = 7205941 AND objid = 2 AND database = (SELECT oid FROM pg_database WHERE datname = current_database())`,
        )
      )[0];
    const put = async (calls: EtcdCalls) =>
      (await calls.put({ ...defaults.put, key: bytes("a") })).header?.revision ?? 0;
    for (let at = 0; at < 20; at++) await put(one);
    await one.compact({ revision: await put(other), physical: true });
    expect(await rows()).toEqual({ rows: 1 });
    expect(await keepers()).toEqual({ keepers: 1 });
    const revision = await put(other);
    await servers.all[0]?.kill("SIGKILL");
    await other.compact({ revision, physical: true });
    await expect.poll(rows, { timeout: 120_000 }).toEqual({ rows: 1 });
    await expect(other.range({ ...defaults.range, key: bytes("a"), revision: revision - 1 })).rejects.toThrow(
      "compacted",
    );
  });

  test("are linearizable and lose no watch event after kill -9 of one server", { timeout: repeatMs }, () =>
    repeat(async (seed) => {
      await using servers = await twoServers(postgres);
      const crash = async () => {
        await servers.all[0]?.kill("SIGKILL");
        await delay(500);
        await servers.restart(0);
      };
      return expectSound(seed, await recordTwo(servers, seed, crash));
    }),
  );
});
