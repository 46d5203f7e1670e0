import { mkdir, mkdtemp, readdir, rm, writeFile } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { pino } from "pino";
import { expect, test } from "vitest";
import { repairKubeletCheckpoints } from "../../../../src/subsystems/repair/repair-kubelet-checkpoints.ts";

test("deletes only checkpoints that are empty or cut off", async () => {
  const root = await mkdtemp(join(tmpdir(), "kubelet-"));
  const { reconcile } = repairKubeletCheckpoints(root, pino({ level: "silent" }));
  const { signal } = new AbortController();
  await writeFile(join(root, "dra_manager_state"), "");
  await reconcile(signal);
  expect(await readdir(root)).toEqual([]);
  await mkdir(join(root, "device-plugins"));
  await writeFile(join(root, "device-plugins", "kubelet_internal_checkpoint"), "");
  await writeFile(join(root, "cpu_manager_state"), "{}");
  await writeFile(join(root, "memory_manager_state"), '{"policyName":"No');
  await writeFile(join(root, "actuated_pods_state"), Buffer.alloc(64));
  await writeFile(join(root, "notes"), "");
  await reconcile(signal);
  expect((await readdir(root, { recursive: true })).toSorted()).toEqual([
    "cpu_manager_state",
    "device-plugins",
    "notes",
  ]);
  await rm(root, { recursive: true });
});
