import { mkdir, readdir, readFile, stat, symlink, writeFile } from "node:fs/promises";
import { dirname, join, resolve } from "node:path";
import { execa } from "execa";
import { expect, test } from "vitest";
import { tuningHeader } from "../../../packages/k8sd/src/core/host/sysctl-plan.ts";
import { type TemporaryNode, temporaryNode } from "../../../packages/k8sd/test/integration/core/components/support.ts";

const hooks = resolve(import.meta.dirname, "../../../snap/hooks");

function run(node: TemporaryNode, hook: string) {
  const env = { PATH: "/usr/bin:/bin", SNAP: join(node.base, "snap"), SNAP_COMMON: join(node.base, "common") };
  return execa(join(hooks, hook), { extendEnv: false, env, reject: false });
}

test("the install hook writes the arguments of k8sd once and keeps later changes to them", async () => {
  await using node = await temporaryNode();
  const file = join(node.base, "common/args/k8sd");
  expect((await run(node, "install")).exitCode).toBe(0);
  expect(await readFile(file, "utf8")).toBe(`--state-dir="${"$"}{SNAP_COMMON}/var/lib/k8sd/state"\n`);
  expect((await stat(join(node.base, "common/args"))).mode & 0o777).toBe(0o700);
  expect((await stat(file)).mode & 0o777).toBe(0o600);

  await writeFile(file, "--log-level=1\n");
  await mkdir(join(node.base, "snap/etc/configurations"), { recursive: true });
  await writeFile(join(node.base, "snap/etc/configurations/audit.yaml"), "a");
  expect((await run(node, "install")).exitCode).toBe(0);
  expect(await readFile(file, "utf8")).toBe("--log-level=1\n");
  const configurations = join(node.base, "common/etc/configurations");
  expect(await readFile(join(configurations, "audit.yaml"), "utf8")).toBe("a");

  await writeFile(join(configurations, "audit.yaml"), "mine");
  await mkdir(join(node.base, "snap/etc/configurations/disa-stig"));
  await writeFile(join(node.base, "snap/etc/configurations/disa-stig/worker.yaml"), "w");
  expect((await run(node, "post-refresh")).exitCode).toBe(0);
  expect(await readFile(join(configurations, "audit.yaml"), "utf8")).toBe("mine");
  expect(await readFile(join(configurations, "disa-stig/worker.yaml"), "utf8")).toBe("w");
});

test("the post-refresh hook fails on a node whose datastore this release cannot read", async () => {
  await using node = await temporaryNode();
  const old = join(node.base, "common/var/lib/k8s-dqlite");
  await mkdir(old, { recursive: true });
  expect((await run(node, "post-refresh")).exitCode).toBe(0);
  await writeFile(join(old, "data"), "");
  const { exitCode, stderr } = await run(node, "post-refresh");
  expect(exitCode).toBe(1);
  expect(stderr).toContain(`keeps its data in k8s-dqlite (${old})`);
});

test("the remove hook recognises the kernel settings of k8sd by their first line", async () => {
  const [firstLine] = tuningHeader.split("\n");
  expect(await readFile(join(hooks, "remove"), "utf8")).toContain(`grep -qxF "${firstLine}" "$file"`);
});

test("the remove hook unmounts the disks of the package, deepest first, and names one that is in use", async () => {
  await using node = await temporaryNode();
  const [bin, common] = [join(node.base, "bin"), join(node.base, "common")];
  const [etcd, inner, busy] = ["var/lib/etcd", "var/lib/etcd/my disk", "images"].map((name) => join(common, name));
  // The hook finds only these programs, so it changes nothing on this machine.
  const programs = {
    rm: "",
    rmdir: "",
    sysctl: "",
    findmnt: `printf '%s\\n' / '${common}-other' '${etcd}' '${busy}' '${inner}'`,
    umount: `[ "$1" != --lazy ] && echo "$1" && [ "$1" != '${busy}' ]`,
  };
  await mkdir(bin);
  await mkdir(common);
  for (const [name, script] of Object.entries(programs)) {
    await writeFile(join(bin, name), `#!/bin/sh\n${script}\n`, { mode: 0o755 });
  }
  await symlink("/usr/bin/sort", join(bin, "sort"));
  const env = { PATH: bin, SNAP: join(node.base, "snap"), SNAP_COMMON: common };
  const { exitCode, stdout, stderr } = await execa(join(hooks, "remove"), { extendEnv: false, env, reject: false });
  expect([exitCode, stdout.split("\n")]).toEqual([0, [inner, etcd, busy]]);
  expect(stderr).toContain(`Cannot unmount ${busy}. `);
  expect(stderr).not.toContain(`Cannot unmount ${etcd}`);
});

test("the remove hook moves the files of users out of the directory that snapd deletes", async () => {
  await using node = await temporaryNode();
  const [bin, snap, common] = ["bin", "package", "var/snap/k8s/common"].map((name) => join(node.base, name)) as [
    string,
    string,
    string,
  ];
  const theirs = ["default-storage/pvc-2/data", "snapshots/a.k8s-snapshot", "var/lib/etcd/backups/b.k8s-snapshot"];
  const ours = ["args/kubelet", "var/lib/etcd/data/db"];
  for (const directory of [bin, snap]) await mkdir(directory);
  for (const path of [...theirs, ...ours]) {
    await mkdir(dirname(join(common, path)), { recursive: true });
    await writeFile(join(common, path), "");
  }
  // The hook finds no program that deletes, so it changes nothing on this machine.
  for (const name of ["rm", "sysctl", "findmnt", "logger"])
    await writeFile(join(bin, name), "#!/bin/sh\n", { mode: 0o755 });
  await writeFile(join(bin, "rmdir"), "#!/bin/sh\nfalse\n", { mode: 0o755 });
  for (const name of ["cut", "date", "dirname", "mkdir", "mv", "sed", "sort"]) {
    await symlink(`/usr/bin/${name}`, join(bin, name));
  }
  await symlink(join(hooks, "../../packaging/archive/node-data.sh"), join(snap, "node-data.sh"));
  const env = { PATH: bin, SNAP: snap, SNAP_COMMON: common };
  const { stderr } = await execa(join(hooks, "remove"), { extendEnv: false, env });
  const [name = ""] = await readdir(join(node.base, "var/lib/k8sd"));
  const refuge = join(node.base, "var/lib/k8sd", name);
  expect(stderr).toContain(`${common}/default-storage is now ${refuge}/default-storage`);
  expect(await readdir(refuge, { recursive: true })).toEqual(expect.arrayContaining(theirs));
  expect(await readdir(common, { recursive: true })).toEqual(expect.arrayContaining(ours));
});
