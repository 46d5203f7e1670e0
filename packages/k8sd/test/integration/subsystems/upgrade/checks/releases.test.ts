import { mkdir, mkdtemp, readdir, readFile, rm, symlink, writeFile } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { afterEach, beforeEach, expect, test } from "vitest";
import type { RunResult } from "../../../../../src/core/host/host.ts";
import { createPaths } from "../../../../../src/core/host/paths.ts";
import { createSnapPackage } from "../../../../../src/core/host/snap-package.ts";
import { createReleases } from "../../../../../src/subsystems/upgrade/checks/releases.ts";

const signal = AbortSignal.timeout(240_000);
let base: string;
/** What the machine's programs print, by their name. */
let prints: Record<string, string>;
let commands: string[];

beforeEach(async () => {
  base = await mkdtemp(join(tmpdir(), "k8sd-releases-"));
  prints = { kubelet: "Kubernetes v1.36.3", systemctl: "inactive" };
  commands = [];
});
afterEach(() => rm(base, { recursive: true, force: true }));

async function release(revision: string, version: string): Promise<void> {
  await mkdir(join(base, revision));
  await mkdir(join(base, revision, "bin"));
  await writeFile(join(base, revision, "bin/kubelet"), "");
  await writeFile(join(base, revision, "release"), `version=${version}\nrevision=${revision}\nmachine=x86_64\n`);
}

function releases(isSnap = false) {
  const paths = createPaths({ root: base, snap: join(base, "current"), snapCommon: join(base, "common") });
  const run = async (argv: readonly string[]): Promise<RunResult> => {
    commands.push(argv.join(" ").replaceAll(base, ""));
    const [name = ""] = argv[0]?.split("/").slice(-1) ?? [];
    return { exitCode: 0, stdout: prints[name] ?? "", stderr: "" };
  };
  return createReleases({ paths, run, snapPackage: isSnap ? createSnapPackage(base, "k8s", run) : undefined });
}

test("finds the release in use and the one that waits", async () => {
  await release("one", "0.1.0");
  await symlink("one", join(base, "current"));
  await mkdir(join(base, ".new-two"));
  // The installer's list of directories, and a person's wish.
  for (const name of ["directories", "hold"]) await writeFile(join(base, name), "");
  const current = { revision: "one", k8sd: "0.1.0", kubernetes: "1.36.3", folder: join(base, "one") };
  expect(await releases().read(signal)).toEqual({ current });
  await release("two", "0.2.0");
  const next = { ...current, revision: "two", k8sd: "0.2.0", folder: join(base, "two") };
  expect(await releases().read(signal)).toEqual({ current, next });
});

test("finds the snap that waits, and not the revisions that snapd keeps", async () => {
  await release("x1", "0.1.0");
  await release("x2", "0.2.0");
  await symlink("x2", join(base, "current"));
  expect(await releases(true).read(signal)).toEqual({ current: expect.objectContaining({ k8sd: "0.2.0" }) });
  await mkdir(join(base, "common/releases"), { recursive: true });
  await release("common/releases/three", "0.3.0");
  const next = { k8sd: "0.3.0", folder: join(base, "common/releases/three") };
  expect(await releases(true).read(signal)).toMatchObject({ next });
});

test("finds none in a snap of an earlier release, and in a directory that was copied by hand", async () => {
  await mkdir(join(base, "x1"));
  await symlink("x1", join(base, "current"));
  expect(await releases().read(signal)).toEqual({});
  await rm(join(base, "current"));
  await mkdir(join(base, "current"));
  expect(await releases().read(signal)).toEqual({});
});

test("installs a release outside of k8sd's own service, and tells why it failed", async () => {
  const { install, installation, forget } = releases();
  await mkdir(join(base, "etc/systemd/system"), { recursive: true });
  await install({ revision: "two", k8sd: "0.2.0", folder: join(base, "two") }, "c0ffee", signal);
  const unit = "k8sd-upgrade-c0ffee.service";
  expect(commands).toEqual([`systemctl enable --quiet ${unit}`, `systemctl start --no-block ${unit}`]);
  const content = await readFile(join(base, "etc/systemd/system", unit), "utf8");
  expect(content).toContain(`\nExecStart=${base}/two/install.sh --turn\n`);
  expect(await installation("c0ffee", signal)).toBe("none");
  prints.systemctl = "active";
  expect(await installation("c0ffee", signal)).toBe("running");
  prints.systemctl = "failed";
  prints.journalctl = "Starting k8sd\ncannot install k8sd: k8sd 0.2.0 does not start.\nk8sd-upgrade.service: Failed";
  expect(await installation("c0ffee", signal)).toEqual({ failure: "k8sd 0.2.0 does not start." });
  await forget("c0ffee", signal);
  expect(await readdir(join(base, "etc/systemd/system"))).toEqual([]);
});
