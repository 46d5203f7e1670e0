import { mkdir, mkdtemp, readdir, readlink, rm, symlink, writeFile } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { afterEach, beforeEach, expect, test } from "vitest";
import { isOwnDisk } from "../../../../../src/core/host/remove-tree.ts";
import { restoreBackup } from "../../../../../src/subsystems/backup/restore/restore-facts.ts";
import { bringBack, setAside } from "../../../../../src/subsystems/datastore/migrate/back-up-replaced-data.ts";
import { temporaryNode } from "../../../core/components/support.ts";

let data: string;
beforeEach(async () => {
  data = join(await mkdtemp(join(tmpdir(), "k8sd-aside-")), "data");
  for (const directory of ["lost+found", "before-epoch-2"]) await mkdir(join(data, directory), { recursive: true });
  for (const file of ["datastore.db", "datastore.db-wal"]) await writeFile(join(data, file), "old");
});
afterEach(() => rm(join(data, ".."), { recursive: true, force: true }));

test.each([
  ["beside it", ".before-epoch-3"],
  ["in it, when it is a mount point", "/before-epoch-3"],
])("moves old data to a backup %s, and restores it instead of the new data", async (_where, suffix) => {
  const backup = `${data}${suffix}`;
  const before = (await readdir(data)).sort();
  await setAside(data, backup);
  expect(await readdir(backup)).toEqual(expect.arrayContaining(["datastore.db", "datastore.db-wal"]));
  await mkdir(data, { recursive: true });
  expect(await readdir(data)).not.toContain("datastore.db");
  await writeFile(join(data, "datastore.db"), "new");
  await setAside(data, backup);
  expect(await readdir(data)).toContain("datastore.db");

  await bringBack(data, backup);
  await bringBack(data, backup);
  expect((await readdir(data)).sort()).toEqual(before);
});

test("restores partly moved data completely", async () => {
  const backup = join(data, "before-epoch-3");
  const before = (await readdir(data)).sort();
  await mkdir(`${backup}.unfinished`);
  await rm(join(data, "datastore.db"));
  await writeFile(join(`${backup}.unfinished`, "datastore.db"), "old");
  await bringBack(data, backup);
  expect((await readdir(data)).sort()).toEqual(before);
});

test("keeps the data of a linked directory on the disk that the link leads to", async () => {
  await using node = await temporaryNode();
  const spec = node.spec();
  const { datastore } = spec.paths;
  await mkdir(join(datastore, ".."), { recursive: true });
  await symlink(data, datastore);
  const backup = restoreBackup(spec.paths, spec, { epoch: 3, ownDisk: await isOwnDisk(datastore) });
  await setAside(datastore, backup);
  expect(await readlink(datastore)).toBe(data);
  expect(await readdir(join(data, "before-epoch-3"))).toEqual(["datastore.db", "datastore.db-wal"]);
  expect(await isOwnDisk(data)).toBe(false);
});
