import { mkdir, mkdtempDisposable, writeFile } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { expect, test } from "vitest";
import { loadNodeKey } from "../../../../src/core/node/key.ts";
import { deleteClonedKeys } from "../../../../src/core/node/machine-id.ts";
import { openNodeDb } from "../../../../src/core/node-db/node-db.ts";

const [first, second] = ["1".repeat(32), "2".repeat(32)];

/** Starts on a machine with this ID. @returns the node's ID */
async function setUp(root: string) {
  await mkdir(join(root, "etc"));
  const paths = { root, nodeKey: join(root, "node.key"), sealKey: join(root, "seal.key") };
  return async (machineId: string, isBound = false): Promise<string> => {
    await writeFile(join(root, "etc/machine-id"), `${machineId}\n`);
    using db = openNodeDb(join(root, "node.db"));
    await deleteClonedKeys(db, paths, isBound);
    return (await loadNodeKey(paths.nodeKey)).id;
  };
}

test("a machine that was cloned before it became a member makes a key of its own", async () => {
  await using directory = await mkdtempDisposable(join(tmpdir(), "k8sd-machine-"));
  const start = await setUp(directory.path);
  const original = await start(first);
  expect(await start(first)).toBe(original);
  // An image has no ID until its first boot.
  expect(await start("uninitialized")).toBe(original);
  expect(await start("")).toBe(original);
  const clone = await start(second);
  expect(clone).not.toBe(original);
  expect(await start(second)).toBe(clone);
});

test("a member that was restored on another machine keeps its key", async () => {
  await using directory = await mkdtempDisposable(join(tmpdir(), "k8sd-machine-"));
  const start = await setUp(directory.path);
  const member = await start(first);
  expect(await start(second, true)).toBe(member);
});
