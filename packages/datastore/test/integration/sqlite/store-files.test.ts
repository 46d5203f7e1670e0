import { cpSync, readdirSync, readFileSync, rmSync, statSync, truncateSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { pino } from "pino";
import { expect, test } from "vitest";
import { createSqliteBackend } from "../../../src/sqlite/backend.ts";
import { logRecordOf, storeFile } from "../../../src/sqlite/store-files.ts";
import { temporaryFolder } from "../../support/engine-process.ts";

const open = (dataDir: string, mustExist = true) =>
  createSqliteBackend(
    { dataDir, quotaBytes: 2 ** 30, initialRevision: 1, mustExist },
    { log: pino({ level: "silent" }), broken: () => {} },
  );

const zeroHeader = (file: string): void => writeFileSync(file, readFileSync(file).fill(0, 0, 8_192));
const zeroTables = (file: string): void => writeFileSync(file, readFileSync(file).fill(0, 100));

test.each([
  ["missing", (file: string) => rmSync(file)],
  ["empty", (file: string) => truncateSync(file)],
  ["damaged", zeroHeader],
  ["damaged", zeroTables],
  ["damaged", (file: string) => truncateSync(file, statSync(file).size / 2)],
])("a store that must exist names a database that is %s (%#)", async (state, damage) => {
  await using folder = await temporaryFolder();
  await open(folder.path, false).stop();
  const file = storeFile(folder.path);
  damage(file);
  expect(() => open(folder.path)).toThrow(`cannot open the existing datastore: ${file} is ${state}`);
});

test("a store that must exist creates nothing", async () => {
  await using folder = await temporaryFolder();
  expect(() => open(join(folder.path, "disk"))).toThrow("is missing");
  expect(readdirSync(folder.path)).toEqual([]);
});

test("a store that must exist opens after a crash, but not without its log until the record of the log is removed", async () => {
  await using folder = await temporaryFolder();
  const [live, crashed, lost] = [join(folder.path, "live"), join(folder.path, "crashed"), join(folder.path, "lost")];
  await open(live, false).stop();
  const running = open(live);
  for (const copy of [crashed, lost]) cpSync(live, copy, { recursive: true });
  await running.stop();
  await open(crashed).stop();

  const log = `${storeFile(lost)}-wal`;
  truncateSync(log, 4_096);
  expect(() => open(lost)).toThrow(`${log} is truncated`);
  rmSync(log);
  expect(() => open(lost)).toThrow(`${log} is missing`);
  rmSync(logRecordOf(storeFile(lost)));
  await open(lost).stop();
});
