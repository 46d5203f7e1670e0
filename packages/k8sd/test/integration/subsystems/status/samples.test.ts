import { mkdtemp, rm } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import Database from "better-sqlite3";
import { expect, test } from "vitest";
import { migrations } from "../../../../src/core/node-db/migrations.ts";
import { openNodeDb } from "../../../../src/core/node-db/node-db.ts";
import { createSamples } from "../../../../src/subsystems/status/samples.ts";

const minute = 60_000;
const measured = { commitMs: 0.4, apiMs: undefined, memory: 0.5, disk: 0.25, unreachable: 0 };

test("keeps the samples of the last day, also over a restart, in a file of the same size", async ({
  onTestFinished,
}) => {
  const directory = await mkdtemp(join(tmpdir(), "samples-"));
  onTestFinished(() => rm(directory, { recursive: true }));
  const file = join(directory, "node.db");
  let now = 1_000_000 * minute;
  const addDay = () => {
    using db = openNodeDb(file);
    // As fast as without a disk.
    db.pragma("synchronous = OFF");
    const samples = createSamples(db, () => now);
    for (let index = 0; index < 1440; index += 1, now += minute) samples.add(measured);
  };
  const usedBytes = () => {
    using db = openNodeDb(file);
    const [pages, free] = ["page_count", "freelist_count"].map((name) => Number(db.pragma(name, { simple: true })));
    return 4096 * ((pages ?? 0) - (free ?? 0));
  };
  const empty = usedBytes();
  addDay();
  const full = usedBytes();
  addDay();
  expect(full - empty).toBeGreaterThan(40_000);
  expect(full - empty).toBeLessThan(200_000);
  expect(Math.abs(usedBytes() - full)).toBeLessThan(20_000);
  using db = openNodeDb(file);
  const found = createSamples(db, () => now - minute).list();
  expect(found).toHaveLength(1440);
  expect(found.at(-1)).toEqual({ ...measured, at: now - minute, apiMs: null });
});

test("leaves out samples from a clock that was ahead, and old ones", () => {
  using db = openNodeDb(":memory:");
  let now = 100_000 * minute;
  const samples = createSamples(db, () => now);
  samples.add(measured);
  now -= 60 * minute;
  samples.add(measured);
  expect(samples.list().map(({ at }) => at)).toEqual([now]);
  now += 1441 * minute;
  expect(samples.list().map(({ at }) => at)).toEqual([100_000 * minute]);
});

test("extends the database of an earlier k8sd, and keeps its content", async ({ onTestFinished }) => {
  const directory = await mkdtemp(join(tmpdir(), "samples-"));
  onTestFinished(() => rm(directory, { recursive: true }));
  const file = join(directory, "node.db");
  const before = new Database(file);
  const earlier = migrations.findIndex((sql) => sql.includes("CREATE TABLE sample"));
  for (const sql of migrations.slice(0, earlier)) before.exec(sql);
  before.exec("INSERT INTO machine VALUES (1, 'm1')");
  before.pragma(`user_version = ${earlier}`);
  before.close();
  using db = openNodeDb(file);
  const samples = createSamples(db, () => 5);
  samples.add(measured);
  expect(samples.list()).toHaveLength(1);
  expect(db.prepare("SELECT id FROM machine").get()).toEqual({ id: "m1" });
});
