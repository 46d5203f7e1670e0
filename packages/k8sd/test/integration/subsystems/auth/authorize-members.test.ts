import { mkdtemp, readFile, rm, stat } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { afterEach, beforeEach, expect, test } from "vitest";
import { authorizeMembers } from "../../../../src/subsystems/auth/authorize-members.ts";
import { aNode } from "../../../unit/core/components/support.ts";

let directory: string;
beforeEach(async () => {
  directory = await mkdtemp(join(tmpdir(), "authorization-"));
});
afterEach(() => rm(directory, { recursive: true }));

test("kube-apiserver's authorization file lists the members and is written only when they change", async () => {
  const path = join(directory, "authorization.yaml");
  const plain = aNode();
  const spec = { ...plain, paths: { ...plain.paths, authorizationConfig: path } };
  let members: readonly { id: string }[] = [];
  const controller = authorizeMembers({ nodeId: "own", spec }, { members: () => members });
  const named = async () =>
    [...(await readFile(path, "utf8")).matchAll(/'k8sd\.io\/node\/([^']+)'/g)].map(([, id]) => id);
  const { signal } = new AbortController();

  members = [{ id: "other" }];
  await controller.reconcile(signal);
  await expect(readFile(path)).rejects.toThrow("ENOENT");

  members = [{ id: "own" }, { id: "w1" }];
  await controller.reconcile(signal);
  expect(await named()).toEqual(["own", "w1"]);

  const { ino } = await stat(path);
  members = [{ id: "w1" }, { id: "own" }];
  await controller.reconcile(signal);
  expect((await stat(path)).ino).toBe(ino);

  members = [{ id: "own" }];
  await controller.reconcile(signal);
  expect(await named()).toEqual(["own"]);
});
