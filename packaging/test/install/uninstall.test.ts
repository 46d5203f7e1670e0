import { mkdir, readdir, readFile, readlink, rename, symlink, writeFile } from "node:fs/promises";
import { basename, join } from "node:path";
import { afterEach, beforeEach, describe, expect, test } from "vitest";
import { createPaths } from "../../../packages/k8sd/src/core/host/paths.ts";
import {
  base,
  canMount,
  createMachine,
  current,
  files,
  program,
  put,
  release,
  removeMachine,
  root,
  run,
  unit,
} from "./machine.ts";

beforeEach(createMachine);
afterEach(removeMachine);

describe("uninstall.sh", () => {
  test("asks first, and removes everything that was installed", async () => {
    const before = await files();
    await run(join(await release("one"), "install.sh"));
    await writeFile(join(base, "member"), "");
    await unit("k8s-kubelet.service", "/snap/k8s/current/bin/run-service kubelet");
    const uninstall = join(root, "snap/k8s/current/uninstall.sh");
    expect(await run(uninstall)).toMatchObject({ exitCode: 1 });
    expect(await current()).toBe("one");
    expect(await run(uninstall, "--yes")).toMatchObject({ exitCode: 0, stderr: "" });
    expect(await readFile(join(base, "k8s"), "utf8")).toContain("k8s leave\n");
    expect(await files()).toEqual(before.filter((path) => !path.startsWith("var/snap")));
  });

  test.each([
    ["has no cluster", "Error: The node is not part of a Kubernetes cluster.", "yes"],
    ["does not answer", "Error: Failed to create a k8sd client.", ""],
  ])("tells the hook whether a node left when k8sd %s", async (_case, status, left) => {
    await run(join(await release("one"), "install.sh"));
    await writeFile(join(base, "status"), `${status}\n`);
    await program("root/snap/k8s/one/hooks/remove", 'echo "left: $K8S_HAS_LEFT."');
    const { stdout } = await run(join(root, "snap/k8s/current/uninstall.sh"), "--yes");
    expect(stdout).toContain(`left: ${left}.`);
  });

  test("removes a command that was installed where sudo finds it", async () => {
    await mkdir(join(root, "usr/bin"));
    const path = `PATH=${join(base, "tools")}:/sbin:/bin:/usr/sbin:/usr/bin`;
    expect(await run("env", path, join(await release("one"), "install.sh"))).toMatchObject({ exitCode: 0, stderr: "" });
    expect(await readlink(join(root, "usr/bin/k8s"))).toBe("/snap/k8s/current/bin/k8s");
    await run(join(root, "snap/k8s/current/uninstall.sh"), "--yes");
    expect(await readdir(join(root, "usr/bin"))).toEqual([]);
  });

  test("deletes data that a link has moved to another disk", async () => {
    await run(join(await release("one"), "install.sh"));
    const [common, disk] = [join(root, "var/snap/k8s/common"), join(base, "disk")];
    await rename(common, disk);
    await symlink(disk, common);
    await run(join(root, "snap/k8s/current/uninstall.sh"), "--yes");
    expect(await readdir(disk)).toEqual([]);
  });

  test("does not stop the cluster without a question", async () => {
    await run(join(await release("one"), "install.sh"));
    await writeFile(join(base, "member"), "");
    const reason =
      "cannot remove n2: then 1 of 2 voting members of etcd are healthy, and 2 are needed to write. Start the other members.";
    await writeFile(join(base, "refusal"), `${reason}\n`);
    const uninstall = join(root, "snap/k8s/current/uninstall.sh");
    const { exitCode, stderr } = await run(uninstall, "--yes");
    expect(exitCode).toBe(1);
    expect(stderr).toContain(reason);
    expect(stderr).toContain("If it may stop, run 'sudo k8s leave --force' first.");
    expect(await readFile(join(base, "k8s"), "utf8")).not.toContain("--force");
    expect(await current()).toBe("one");
    await writeFile(join(base, "refusal"), "cannot leave: this is the last control plane\n");
    expect(await run(uninstall, "--yes")).toMatchObject({ exitCode: 0 });
    expect(await readFile(join(base, "k8s"), "utf8")).toContain("k8s leave --force\n");
  });

  test("keeps snapshots of the cluster and volumes of Pods", async () => {
    await run(join(await release("one"), "install.sh"));
    const common = join(root, "var/snap/k8s/common");
    for (const directory of ["snapshots", "rawfile-storage/pvc-1"]) {
      await mkdir(join(common, directory), { recursive: true });
      await writeFile(join(common, directory, "data"), "");
    }
    const { stdout } = await run(join(root, "snap/k8s/current/uninstall.sh"), "--yes");
    expect(stdout).toContain(`Snapshots of the cluster stay in ${common}/snapshots.`);
    expect(stdout).toContain(`Volumes of Pods stay in ${common}/rawfile-storage.`);
    expect((await readdir(common, { recursive: true })).toSorted()).toEqual([
      "rawfile-storage",
      "rawfile-storage/pvc-1",
      "rawfile-storage/pvc-1/data",
      "snapshots",
      "snapshots/data",
    ]);
  });

  test("keeps and names the files of users in any directory, also in those of k8sd", async () => {
    await run(join(await release("one"), "install.sh"));
    const common = "var/snap/k8s/common";
    const directories = ["default-storage", "backups", "var/lib/volumes", "var/lib/etcd/my [old] backups", ".hidden"];
    const single = [
      "var/lib/k8sd/state/a.k8s-snapshot",
      "args/conf.d/encryption.yaml",
      "var/lib/k8sd/state/local.key",
      "var/lib/etcd/backup.db",
      "images/shop.tar",
      "etc/ca.crt",
    ];
    const named = [
      ...[...directories, ...single].map((path) => join(common, path)),
      "snap/k8s/notes",
      "var/snap/k8s/x",
    ];
    const theirs = named.map((path) =>
      /\.(k8s-snapshot|yaml|tar|crt|key|db)$/.test(path) ? path : `${path}/pvc-2/data`,
    );
    const ours = ["var/lib/etcd/data/member/db", "var/lib/k8s-datastore.before-epoch-2/datastore.db", "args/kubelet"];
    ours.push("var/lib/k8s-datastore/datastore.db.lock-journal");
    ours.push("var/log/audit/audit.log", "var/log/audit/audit-2026-08-21T10-00-00.000.log");
    await put(...theirs, ...ours.map((path) => join(common, path)));
    await run(join(await release("two"), "install.sh"));
    const { stdout, stderr } = await run(join(root, "snap/k8s/current/uninstall.sh"), "--yes");
    expect(stderr).toBe("");
    for (const path of named) expect(stdout).toContain(`${join(root, path)} stays, because k8sd did not create it.`);
    const found = await run("find", join(root, "snap/k8s/"), join(root, "var/snap/k8s/"), "!", "-type", "d");
    expect(found.stdout.split("\n").toSorted()).toEqual(theirs.map((path) => join(root, path)).toSorted());
  });

  test("knows each path that the daemon has below its data", async () => {
    await run(join(await release("one"), "install.sh"));
    const snapCommon = "var/snap/k8s/common";
    const { supervisor, ...paths } = createPaths({ root: "/", snap: "/", snapCommon });
    const all = [...Object.values(paths), supervisor.processes, supervisor.logs]
      .filter((path) => typeof path === "string")
      .filter((path) => path.startsWith(`${snapCommon}/`) && path !== paths.controlSocket);
    const marks = Object.entries(paths).flatMap(([name, path]) => (name.endsWith("Mark") ? [path] : []));
    const isFile = (path: string) => marks.includes(path) || /\.\w{2,}$|token$|url$/.test(basename(path));
    for (const path of all) await (isFile(path) ? put(path) : mkdir(join(root, path), { recursive: true }));
    const { stdout } = await run(join(root, "snap/k8s/current/uninstall.sh"), "--yes");
    expect(stdout).toBe("k8sd is uninstalled.");
  });

  test.skipIf(!canMount)("empties a disk that is mounted at its data", async () => {
    await run(join(await release("one"), "install.sh"));
    const common = join(root, "var/snap/k8s/common");
    const script = `mount -t tmpfs tmpfs ${common}
mkdir -p ${common}/etc ${common}/lost+found
${root}/snap/k8s/current/uninstall.sh --yes
ls ${common}`;
    const { exitCode, stdout } = await run("unshare", "--map-root-user", "--mount", "sh", "-ec", script);
    expect(exitCode).toBe(0);
    expect(stdout).toContain(`A disk stays mounted at ${common}.`);
    expect(stdout).toMatch(/k8sd is uninstalled\.\nlost\+found$/);
    expect(await files()).not.toContain("snap/k8s");
  });

  test.skipIf(!canMount)("keeps the files of a directory that is mounted below its data", async () => {
    await run(join(await release("one"), "install.sh"));
    const mount = join(root, "var/snap/k8s/common/Büro [old]");
    await mkdir(join(base, "photos"));
    await writeFile(join(base, "photos/kept"), "");
    await mkdir(mount);
    const script = `mount --bind ${base}/photos "${mount}"; LC_ALL=C ${root}/snap/k8s/current/uninstall.sh --yes`;
    const { exitCode, stdout } = await run("unshare", "--map-root-user", "--mount", "sh", "-ec", script);
    expect(exitCode).toBe(0);
    expect(stdout).toContain(`A disk stays mounted at ${mount}.`);
    expect(await readdir(join(base, "photos"))).toEqual(["kept"]);
  });
});
