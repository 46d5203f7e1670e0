import { lstat, mkdir, readdir, readFile, realpath, rename, rm, stat, symlink, writeFile } from "node:fs/promises";
import { join } from "node:path";
import { afterEach, beforeEach, describe, expect, test } from "vitest";
import {
  base,
  canMount,
  createMachine,
  current,
  installInSnapDirectories,
  program,
  put,
  release,
  removeMachine,
  root,
  run,
} from "./machine.ts";

beforeEach(async () => {
  await createMachine();
  await program("tools/sleep", "");
});
afterEach(removeMachine);

const at = (path: string) => join(root, path);
const volume = "var/snap/k8s/common/rawfile-storage/pvc-1/data";
const restoreLinks = at("etc/k8sd/restore-links.sh");
const install = async (revision: string) => run(join(await release(revision), "install.sh"));
const inNamespace = (script: string) => run("unshare", "--map-root-user", "--mount", "sh", "-ec", script);
const places = () => Promise.all(["snap/k8s", "var/snap/k8s"].map((path) => realpath(at(path))));
const elsewhere = [at("opt/k8sd"), at("var/lib/k8sd")];

/** Stands in for the end of snapd's removal script. */
async function purgeSnapd(): Promise<void> {
  for (const path of ["snap", "var/snap"]) await rm(at(path), { recursive: true });
}

async function installEarlier(): Promise<void> {
  await installInSnapDirectories("one");
  await put(volume);
}

describe("install.sh", () => {
  test("creates the directories of a first installation outside those of snapd", async () => {
    // The daemon's socket stays reachable.
    await mkdir(at("var/lib"));
    await rename(at("var/snap/k8s"), at("var/lib/k8sd"));
    await rm(at("var/snap"), { recursive: true });
    expect(await install("one")).toMatchObject({ exitCode: 0, stderr: "" });
    expect(await places()).toEqual(elsewhere);
  });

  test("moves an earlier installation without a copy, so that it survives a purge of snapd", async () => {
    await installEarlier();
    const { ino } = await stat(at(volume));
    expect(await install("two")).toMatchObject({ exitCode: 0, stderr: "" });
    await purgeSnapd();
    expect(await run("sh", restoreLinks)).toMatchObject({ exitCode: 0, stderr: "" });
    expect([await places(), await current(), (await stat(at(volume))).ino]).toEqual([elsewhere, "two", ino]);
  });

  test("rolls back to the earlier release in the new directories", async () => {
    await installEarlier();
    expect((await install("broken")).stderr).toContain("The release before it, one, runs again.");
    expect([await places(), await current()]).toEqual([elsewhere, "one"]);
  });

  test("finishes a move that was killed between a rename and its link", async () => {
    await installEarlier();
    await install("two");
    for (const path of ["snap/k8s", "var/snap/k8s"]) await rm(at(path));
    expect(await run(join(base, "two/install.sh"))).toMatchObject({ exitCode: 0, stderr: "" });
    expect([await places(), await readFile(at(volume), "utf8")]).toEqual([elsewhere, volume]);
  });

  test.each([
    ["opt/k8sd/README.md", "snap/k8s", "opt/k8sd has other files"],
    ["var/lib/k8sd/mine", "var/snap/k8s", "var/lib/k8sd has other files"],
    ["etc/systemd/system/data.mount", "var/snap/k8s", "data.mount mounts a disk there"],
  ])("upgrades in place and warns when %s blocks the move", async (file, stays, reason) => {
    await installEarlier();
    await put(file);
    await writeFile(at(file), "Where=/var/snap/k8s/common\n");
    const { exitCode, stdout } = await install("two");
    expect([exitCode, (await lstat(at(stays))).isDirectory()]).toEqual([0, true]);
    expect(stdout).toMatch(new RegExp(`'apt purge snapd' would delete ${at(stays)}\\. .*${reason}`));
    await run(at("snap/k8s/current/uninstall.sh"), "--yes");
    expect(await readFile(at(file), "utf8")).toContain("Where=");
  });

  test("brings back the link of an administrator who has moved the data", async () => {
    await installEarlier();
    await rename(at("var/snap/k8s"), join(base, "disk"));
    await symlink(join(base, "disk"), at("var/snap/k8s"));
    await install("two");
    await purgeSnapd();
    await run("sh", restoreLinks);
    expect(await realpath(at("var/snap/k8s"))).toBe(join(base, "disk"));
  });

  test.skipIf(!canMount)(
    "moves a mounted data disk along, and copies the programs to another file system",
    async () => {
      await installEarlier();
      const etcd = at("var/snap/k8s/common/var/lib/etcd");
      const { stdout, stderr } = await inNamespace(`mkdir -p ${etcd} ${root}/opt ${base}/opt
mount -t tmpfs tmpfs ${etcd}; echo precious >${etcd}/db; mount --bind ${base}/opt ${root}/opt
${await release("two")}/install.sh >/dev/null
ls -A ${root}/snap; rm -rf ${root}/snap ${root}/var/snap; sh ${restoreLinks} >/dev/null
cat ${etcd}/db; readlink ${root}/snap/k8s/current`);
      expect([stdout, stderr]).toEqual(["k8s\nprecious\ntwo", ""]);
    },
  );

  test.skipIf(!canMount)("leaves data on another file system until the administrator has moved it", async () => {
    await installEarlier();
    await mkdir(at("var/lib"));
    const { stdout } = await inNamespace(`mount -t tmpfs tmpfs ${root}/var/lib
${await release("two")}/install.sh
mv -T ${root}/var/snap/k8s ${root}/var/lib/k8sd; sh ${restoreLinks}; cat ${at(volume)}`);
    expect(stdout).toContain("var/lib/k8sd is on another file system");
    expect(stdout).toMatch(/Linked .*\n.*pvc-1\/data$/);
  });
});

describe("restore-links.sh", () => {
  beforeEach(async () => {
    await installEarlier();
    await install("two");
    await purgeSnapd();
  });

  test("sets aside what was written while the link was missing", async () => {
    await put("var/snap/k8s/common/lock/late");
    const { stdout } = await run("sh", restoreLinks);
    const aside = /are in (.*)\.$/m.exec(stdout)?.[1] ?? "";
    expect(await readdir(join(aside, "common/lock"))).toEqual(["late"]);
    expect(await readFile(at(volume), "utf8")).toBe(volume);
  });

  test("leaves another installation alone", async () => {
    await put("var/snap/k8s/common/args/k8sd");
    await run("sh", restoreLinks);
    expect((await lstat(at("var/snap/k8s"))).isDirectory()).toBe(true);
  });

  test.skipIf(!canMount)("takes over a disk that a boot without the link has mounted at the old path", async () => {
    const disk = at("var/snap/k8s/common/my disk");
    const { stdout, stderr } = await inNamespace(`mkdir -p "${disk}"; mount -t tmpfs tmpfs "${disk}"
echo precious >"${disk}/db"; sh ${restoreLinks} >/dev/null
ls -A ${root}/var/snap; cat "${root}/var/lib/k8sd/common/my disk/db"`);
    expect([stdout, stderr]).toEqual(["k8s\nprecious", ""]);
  });
});
