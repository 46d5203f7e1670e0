import { mkdir, mkdtempDisposable, stat } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { execa } from "execa";
import { expect, test } from "vitest";
import { applyDefaults } from "../../../../src/core/config/defaults.ts";
import { emptyClusterConfig } from "../../../../src/core/config/types.ts";
import { localStorageObjects } from "../../../../src/subsystems/features/local-storage/objects.ts";

test.each([
  ["rawfile-storage", "700"],
  ["shared", "755"],
])("a new volume in %s is open to Pods, and its directory has the mode %s", async (name, mode) => {
  const objects = localStorageObjects({ config: applyDefaults(emptyClusterConfig()), otherDefaultClass: undefined });
  const setup = objects.find((object) => object.kind === "ConfigMap")?.data?.setup ?? "";
  await using base = await mkdtempDisposable(join(tmpdir(), "k8sd-volumes-"));
  const directory = join(base.path, name);
  await mkdir(directory, { mode: 0o755 });
  await execa("sh", ["-c", setup], { env: { VOL_DIR: join(directory, "pvc-1") } });
  const modeOf = async (path: string) => ((await stat(path)).mode & 0o777).toString(8);
  expect([await modeOf(directory), await modeOf(join(directory, "pvc-1"))]).toEqual([mode, "777"]);
});
