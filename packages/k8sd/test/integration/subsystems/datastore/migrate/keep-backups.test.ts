import { mkdir, readdir, writeFile } from "node:fs/promises";
import { join } from "node:path";
import { expect, test } from "vitest";
import { refuseData, removeData } from "../../../../../src/subsystems/datastore/migrate/new-datastore.ts";
import { temporaryNode } from "../../../core/components/support.ts";

const signal = AbortSignal.timeout(30_000);

test("a migration keeps the backup of a restore on the datastore's own disk, also on the way back", async () => {
  await using node = await temporaryNode();
  const spec = node.spec();
  const { datastore } = spec.paths;
  await mkdir(join(datastore, "before-epoch-2"), { recursive: true });
  for (const file of ["datastore.db", "before-epoch-2/datastore.db"]) await writeFile(join(datastore, file), "");
  const check = () => refuseData(spec, undefined, spec, signal);
  await expect(check()).rejects.toThrow(`${datastore} already exists`);
  await removeData(spec, spec);
  expect(await readdir(datastore, { recursive: true })).toEqual(["before-epoch-2", "before-epoch-2/datastore.db"]);
  await check();
});
