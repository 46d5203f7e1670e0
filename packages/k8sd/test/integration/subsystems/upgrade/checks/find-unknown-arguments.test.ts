import { mkdir, mkdtemp, rm, writeFile } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { writeFileAtomic } from "@k8sd/lib/write-file.ts";
import { afterEach, beforeEach, expect, test } from "vitest";
import { createPaths } from "../../../../../src/core/host/paths.ts";
import { createRun } from "../../../../../src/core/host/run.ts";
import { completeNodePki } from "../../../../../src/core/node/pki.ts";
import { createReleaseCheck } from "../../../../../src/subsystems/upgrade/checks/check-release.ts";
import { createArgumentCheck } from "../../../../../src/subsystems/upgrade/checks/find-unknown-arguments.ts";
import { aPreparation } from "../../../../support/bootstrap-input.ts";

/** Refuses what the programs of Kubernetes 1.36 refuse, with their words. */
const program = `#!/bin/sh
echo "$0 $*" >>"$(dirname "$0")/calls"
for argument; do
  case $0$argument in
    *--enable-cadvisor-json-endpoints*) echo 'err="failed to parse kubelet flag: unknown flag: --enable-cadvisor-json-endpoints"' >&2; exit 1 ;;
    */etcd--enable-v2*) echo 'flag provided but not defined: -enable-v2' >&2; seq 9 >&2; exit 2 ;;
    */kube-apiserver--feature-gates=Gone=true) echo 'err="unrecognized feature gate: Gone"' >&2; exit 1 ;;
  esac
done
`;

let base: string;
beforeEach(async () => {
  base = await mkdtemp(join(tmpdir(), "k8sd-arguments-"));
  await mkdir(join(base, "next/bin"), { recursive: true });
  await mkdir(join(base, "common/args"), { recursive: true });
  for (const name of ["kube-apiserver", "kubelet", "etcd"]) {
    await writeFile(join(base, "next/bin", name), program, { mode: 0o755 });
  }
});
afterEach(() => rm(base, { recursive: true, force: true }));

test.each([
  ["an unknown argument", '--enable-cadvisor-json-endpoints="true"', "unknown flag: --enable-cadvisor-json-endpoints"],
  ["an unknown feature gate", '--feature-gates="Gone=true"', "unrecognized feature gate: Gone"],
  ["no argument that it knows", '--event-burst="77"', undefined],
])("the programs of a release refuse %s before the upgrade", async (_what, line, refusal) => {
  const paths = createPaths({ root: base, snap: join(base, "snap"), snapCommon: join(base, "common") });
  const { input } = aPreparation({ kubernetes: true, paths });
  await writeFile(join(paths.args, "kubelet"), `--root-dir="${paths.kubeletRoot}"\n${line}\n`);
  const check = createArgumentCheck({ run: createRun({}) });
  const problems = await check(input, { folder: join(base, "next") }, AbortSignal.timeout(240_000));
  expect(problems.map(({ reason }) => reason)).toEqual(
    refusal === undefined ? [] : [`the new kubelet refuses an argument: ${refusal}`],
  );
});

test("names a removed argument of etcd, which prints all others too", async () => {
  const paths = createPaths({ root: base, snap: join(base, "snap"), snapCommon: join(base, "common") });
  const config = { "datastore-type": "etcd" };
  const { input } = aPreparation({ kubernetes: false, paths, config });
  await writeFile(join(paths.args, "etcd"), '--enable-v2="true"\n');
  const check = createArgumentCheck({ run: createRun({}) });
  const problems = await check(input, { folder: join(base, "next") }, AbortSignal.timeout(240_000));
  expect(problems.map(({ reason }) => reason)).toEqual([
    "the new etcd refuses an argument: flag provided but not defined: -enable-v2",
  ]);
});

test("a full disk and an old etcd keep a release from being installed", async () => {
  const paths = createPaths({ root: base, snap: join(base, "snap"), snapCommon: join(base, "common") });
  const { input } = aPreparation({ kubernetes: false, paths, config: { "datastore-type": "etcd" } });
  await mkdir(paths.bin, { recursive: true });
  for (const [bin, version] of [
    [paths.bin, "3.5.19"],
    [join(base, "next/bin"), "3.6.16"],
  ] as const) {
    await writeFile(join(bin, "etcd"), `#!/bin/sh\necho "etcd Version: ${version}"\n`, { mode: 0o755 });
  }
  const check = createReleaseCheck({ run: createRun({}), now: Date.now, freeBytes: async () => 500 * 1024 ** 2 });
  const release = { revision: "next", k8sd: "0.5.0", folder: join(base, "next") };
  const problems = await check(input, release, AbortSignal.timeout(240_000));
  expect(problems.map(({ reason }) => reason)).toEqual([
    "the datastore has etcd 3.5.19, whose data about its members 3.6.16 may not accept",
    `${paths.snapCommon} has 500 MiB of free disk space, 1024 MiB are needed`,
  ]);
});

test("a certificate that ends within a day keeps a release from being installed", async () => {
  const paths = createPaths({ root: base, snap: join(base, "snap"), snapCommon: join(base, "common") });
  const { input } = aPreparation({ kubernetes: false, paths });
  for (const file of completeNodePki(input, {}, new Date()).files) await writeFileAtomic(file);
  const reasonsAfter = async (days: number) => {
    const deps = { run: createRun({}), now: () => Date.now() + days * 86_400_000, freeBytes: async () => 2 ** 40 };
    const release = { revision: "next", k8sd: "0.5.0", folder: join(base, "next") };
    return (await createReleaseCheck(deps)(input, release, AbortSignal.timeout(240_000))).map(({ reason }) => reason);
  };
  expect(await reasonsAfter(360)).toEqual([]);
  expect(await reasonsAfter(364.5)).toContainEqual(expect.stringMatching(/^the certificate apiserver ends at /));
});
