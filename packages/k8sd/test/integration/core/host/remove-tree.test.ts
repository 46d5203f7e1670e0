import { mkdir, mkdtemp, readdir, rm, symlink, writeFile } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { afterEach, beforeEach, expect, test } from "vitest";
import { removeEntries, removeTree } from "../../../../src/core/host/remove-tree.ts";

let base: string;
beforeEach(async () => {
  base = await mkdtemp(join(tmpdir(), "k8sd-tree-"));
  for (const directory of ["data/lost+found", "data/disk/lost+found", "data/a/b"])
    await mkdir(join(base, directory), { recursive: true });
  for (const file of ["data/file", "data/disk/theirs", "data/a/b/file"]) await writeFile(join(base, file), "");
});
afterEach(() => rm(base, { recursive: true, force: true }));

const left = async (): Promise<readonly string[]> => (await readdir(base, { recursive: true })).sort();

test("a directory is deleted with its content, and a missing one is no error", async () => {
  await removeTree(join(base, "data"), []);
  await removeTree(join(base, "data"), []);
  await removeEntries(join(base, "data"), ["file"], []);
  expect(await left()).toEqual([]);
});

test("a mounted disk is emptied and keeps lost+found; disks below it keep everything", async () => {
  const mounts = [join(base, "data"), join(base, "data/disk")];
  await removeTree(join(base, "data"), mounts);
  const disk = ["data", "data/disk", "data/disk/lost+found", "data/disk/theirs"];
  expect(await left()).toEqual([...disk, "data/lost+found"]);
});

test("a link to another directory stays, and its content goes", async () => {
  await symlink(join(base, "data"), join(base, "link"));
  await symlink(join(base, "data/disk"), join(base, "data/a/inner"));
  await removeTree(join(base, "link"), [join(base, "data/disk")]);
  expect(await readdir(join(base, "link"))).toEqual(["disk", "lost+found"]);
  expect(await readdir(join(base, "data/disk"))).toEqual(["lost+found", "theirs"]);
});
