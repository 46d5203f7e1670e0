import { mkdtemp, rm, writeFile } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { expect, onTestFinished, test } from "vitest";
import { leaderLease } from "../../../../src/subsystems/status/leader-lease.ts";

const usual = { namespace: "kube-system", name: "kube-scheduler" };
const withConfig = '--config="$SNAP_COMMON/config.yaml"';

test.each([
  ['--leader-elect-lease-duration="30s"', "", usual],
  ['--leader-elect="false"', "", undefined],
  ["--leader-elect", "", usual],
  ["--leader-elect-resource-name=mine", "", { ...usual, name: "mine" }],
  [withConfig, "profiles: []", usual],
  [withConfig, "leaderElection: { leaderElect: false }", undefined],
  [withConfig, "leaderElection: { resourceNamespace: own }", { ...usual, namespace: "own" }],
  [`${withConfig}\n--leader-elect=true`, "leaderElection: { leaderElect: false }", usual],
  ["--config=/missing.yaml", "", undefined],
])("leaderLease reads the arguments %j with the configuration %j", async (args, config, expected) => {
  const directory = await mkdtemp(join(tmpdir(), "k8sd-lease-"));
  onTestFinished(() => rm(directory, { recursive: true }));
  await writeFile(join(directory, "kube-scheduler"), args);
  await writeFile(join(directory, "config.yaml"), config);
  expect(await leaderLease("kube-scheduler", { args: directory, snap: directory, snapCommon: directory })).toEqual(
    expected,
  );
});
