import { chmod, cp, mkdir, readdir, readFile, readlink, rm, stat, symlink, writeFile } from "node:fs/promises";
import { dirname, join } from "node:path";
import { execa } from "execa";
import { afterEach, beforeEach, describe, expect, test } from "vitest";
import {
  base,
  canMount,
  createMachine,
  current,
  daemon,
  files,
  program,
  release,
  removeMachine,
  root,
  run,
  scripts,
  unit,
} from "./machine.ts";

beforeEach(createMachine);
afterEach(removeMachine);

describe("install.sh", () => {
  test("changes nothing with --check", async () => {
    const folder = await release("one");
    const before = await files();
    expect(await run(join(folder, "install.sh"), "--check")).toMatchObject({
      exitCode: 0,
      stdout: "k8sd 1.0.0 can be installed on this machine.\nThis machine can be a node.",
    });
    expect(await files()).toEqual(before);
  });

  test("installs a release, and does it again after an interruption", async () => {
    const folder = await release("one");
    await mkdir(join(root, "snap/k8s/.new-one/bin"), { recursive: true });
    for (const _time of [1, 2]) {
      expect(await run(join(folder, "install.sh"))).toMatchObject({ exitCode: 0, stderr: "" });
      expect(await current()).toBe("one");
      expect((await readdir(join(root, "snap/k8s"))).toSorted()).toEqual(["current", "directories", "one"]);
      expect(await readlink(join(root, "usr/local/bin/k8s"))).toBe("/snap/k8s/current/bin/k8s");
      expect(await readFile(join(root, "etc/systemd/system/k8sd.service"), "utf8")).toBe("# one\n");
    }
  });

  test("repairs a damaged installation of the same release", async () => {
    const installer = join(await release("one"), "install.sh");
    await run(installer);
    await writeFile(join(root, "snap/k8s/one/bin/runc"), "");
    expect(await run(installer)).toMatchObject({ exitCode: 0, stderr: "" });
    expect(await readFile(join(root, "snap/k8s/current/bin/runc"), "utf8")).toContain("echo 1.0");
    await rm(join(root, "snap/k8s/one/bin/node"));
    await run(installer);
    expect(await readlink(join(root, "snap/k8s/current/bin/node"))).toBe(process.execPath);
    expect((await readdir(join(root, "snap/k8s"))).toSorted()).toEqual(["current", "directories", "one"]);
  });

  test("refuses a disk on which programs cannot be executed", async () => {
    await program("tools/findmnt", "echo rw,noexec,relatime");
    expect(await run(join(await release("one"), "install.sh"), "--check")).toMatchObject({
      exitCode: 1,
      stderr: expect.stringContaining("snap/k8s, because its disk has the mount option noexec"),
    });
  });

  test("replaces the release before, and restarts its programs", async () => {
    await run(join(await release("one"), "install.sh"));
    await unit("k8s-kubelet.service", "/snap/k8s/current/bin/run-service kubelet");
    await unit("k8s-backup.service", "/usr/local/bin/backup");
    expect(await run(join(await release("two"), "install.sh"))).toMatchObject({ exitCode: 0, stderr: "" });
    expect(await current()).toBe("two");
    expect(await readdir(join(root, "snap/k8s"))).not.toContain("one");
    expect(await readFile(join(root, "var/snap/k8s/common/images/pause.tar"), "utf8")).toBe("two");
    expect(await readFile(join(base, "systemctl"), "utf8")).toContain("try-restart k8s-kubelet.service\n");
  });

  test("finishes an upgrade that was interrupted before the programs restarted", async () => {
    const folder = await release("two");
    await run(join(folder, "install.sh"));
    await unit("k8s-kubelet.service", "/snap/k8s/current/bin/run-service kubelet");
    await mkdir(join(root, "snap/k8s/one"));
    expect(await run(join(folder, "install.sh"))).toMatchObject({ exitCode: 0, stderr: "" });
    expect(await readFile(join(base, "systemctl"), "utf8")).toContain("try-restart k8s-kubelet.service\n");
    expect((await readdir(join(root, "snap/k8s"))).toSorted()).toEqual(["current", "directories", "two"]);
  });

  test("replaces a release that has crashed many times", async () => {
    await run(join(await release("one"), "install.sh"));
    await writeFile(join(base, "restarts"), "300\n");
    daemon.refusals = 1;
    expect(await run(join(await release("two"), "install.sh"))).toMatchObject({ exitCode: 0, stderr: "" });
    expect(await current()).toBe("two");
  });

  test.each(["broken", "broken-newer"])("returns to the release before when the new one is %s", async (revision) => {
    await run(join(await release("one"), "install.sh"));
    const { exitCode, stderr } = await run(join(await release(revision), "install.sh"));
    expect(exitCode).toBe(1);
    expect(stderr).toBe(
      "the reason in the log\ncannot install k8sd: k8sd 1.0.0 does not start. The release before it, one, runs again.",
    );
    expect(await current()).toBe("one");
    expect((await readdir(join(root, "snap/k8s"))).toSorted()).toEqual(["current", "directories", "one"]);
    expect(await readFile(join(root, "var/snap/k8s/common/var/lib/k8sd/state/node.db"), "utf8")).toBe("older\n");
    expect(await readFile(join(root, "etc/systemd/system/k8sd.service"), "utf8")).toBe("# one\n");
  });

  test("keeps both releases when neither starts", async () => {
    await run(join(await release("one"), "install.sh"));
    await writeFile(join(root, "var/snap/k8s/common/var/lib/k8sd/state/node.db"), "newer\n");
    const { exitCode, stderr } = await run(join(await release("broken"), "install.sh"));
    expect(exitCode).toBe(1);
    expect(stderr).toContain("neither k8sd 1.0.0 nor the release before it, one, starts.");
    expect(await readdir(join(root, "snap/k8s"))).toEqual(expect.arrayContaining(["broken", "one"]));
  });

  test("returns to the release before after an interruption", async () => {
    await run(join(await release("one"), "install.sh"));
    const folder = await release("broken");
    await cp(folder, join(root, "snap/k8s/broken"), { recursive: true });
    await rm(join(root, "snap/k8s/current"));
    await symlink("broken", join(root, "snap/k8s/current"));
    const { stderr } = await run(join(folder, "install.sh"));
    expect(stderr).toContain("The release before it, one, runs again.");
    expect(await current()).toBe("one");
  });

  test("refuses an upgrade after which kubelet would evict Pods", async () => {
    await run(join(await release("one"), "install.sh"));
    await program("tools/df", "echo Header; echo disk 9000000 0 1024000 0% /");
    const { exitCode, stderr } = await run(join(await release("two"), "install.sh"));
    expect(exitCode).toBe(1);
    expect(stderr).toMatch(/snap\/k8s has 1000 MiB of free disk space, 10\d\d MiB are needed/);
  });

  test("leaves no part of the programs when they cannot be copied", async () => {
    await run(join(await release("one"), "install.sh"));
    await program("tools/cp", 'for to; do :; done; mkdir "$to"; echo "No space left on device" >&2; exit 1');
    const { exitCode, stderr } = await run(join(await release("two"), "install.sh"));
    expect(exitCode).toBe(1);
    expect(stderr).toContain("No space left on device\ncannot install k8sd: the programs cannot be copied");
    expect((await readdir(join(root, "snap/k8s"))).toSorted()).toEqual(["current", "directories", "one"]);
  });

  test("downloads the programs of Kubernetes when the archive does not contain them", async () => {
    const folder = await release("one");
    await writeFile(join(folder, "components.yaml"), "");
    await mkdir(join(folder, "lib"));
    const download = join(folder, "lib/download.js");
    await writeFile(download, `console.log(process.argv.slice(3).join(" ")); process.exit(1);`);
    const failed = await run(join(folder, "install.sh"), "--mirror", "http://mirror.example");
    expect(failed).toMatchObject({ exitCode: 1, stderr: expect.stringContaining("--mirror http://mirror.example") });
    expect(await readdir(join(root, "snap/k8s"))).toEqual([]);
    await writeFile(download, `require("node:fs").writeFileSync(process.argv[3] + "/bin/kubelet", "")`);
    expect(await run(join(folder, "install.sh"))).toMatchObject({ exitCode: 0, stderr: "" });
    expect(await readdir(join(root, "snap/k8s/current/bin"))).toContain("kubelet");
  });

  test("replaces a directory that was copied by hand", async () => {
    await mkdir(join(root, "snap/k8s/current/bin"), { recursive: true });
    expect(await run(join(await release("one"), "install.sh"))).toMatchObject({ exitCode: 0, stderr: "" });
    expect(await current()).toBe("one");
  });

  test.each([
    ["another Kubernetes", "k3s.service", "another Kubernetes is installed, with the service k3s. Uninstall it first."],
    ["the snap", "snap.k8s.k8sd.service", "the snap k8s is installed. Upgrade it with 'snap', or remove it"],
  ])("refuses a machine with %s", async (_case, unit, message) => {
    await writeFile(join(root, "etc/systemd/system", unit), "");
    const before = await files();
    const { exitCode, stderr } = await run(join(await release("one"), "install.sh"));
    expect(exitCode).toBe(1);
    expect(stderr).toContain(message);
    expect(await files()).toEqual(before);
  });

  test("refuses a machine where SELinux is enforced", async () => {
    const folder = await release("one");
    const enforce = join(root, "sys/fs/selinux/enforce");
    await mkdir(dirname(enforce), { recursive: true });
    await writeFile(enforce, "1");
    const { exitCode, stderr } = await run(join(folder, "install.sh"));
    expect(exitCode).toBe(1);
    expect(stderr).toContain("SELinux does not let systemd start programs below /snap. Set SELINUX=permissive");
    await writeFile(enforce, "0");
    expect(await run(join(folder, "install.sh"))).toMatchObject({ exitCode: 0, stderr: "" });
  });

  test("refuses to replace another command k8s", async () => {
    const path = join(root, "usr/local/bin/k8s");
    await writeFile(path, "an own script");
    const { exitCode, stderr } = await run(join(await release("one"), "install.sh"));
    expect(exitCode).toBe(1);
    expect(stderr).toContain(`${path} is another program. Rename it`);
    expect(await readFile(path, "utf8")).toBe("an own script");
  });

  test("refuses programs that do not start on this machine", async () => {
    const folder = await release("one");
    await chmod(join(folder, "bin/containerd"), 0o644);
    await program("one/bin/runc", 'echo "libseccomp.so.2: cannot open shared object file" >&2; exit 127');
    const { exitCode, stderr } = await run(join(folder, "install.sh"), "--check");
    expect(exitCode).toBe(1);
    expect(stderr).toContain("bin/containerd cannot be executed. Unpack the archive on a disk without");
    expect(stderr).toContain(
      "runc does not start: libseccomp.so.2: cannot open shared object file. Install what is missing",
    );
  });

  test.skipIf(!canMount)("installs the command where sudo finds it, if /usr is read-only", async () => {
    const folder = await release("one");
    const readOnly = (path: string) => `mount --bind ${path} ${path}; mount -o remount,bind,ro ${path}`;
    const runThere = (script: string) => run("unshare", "--map-root-user", "--mount", "sh", "-ec", script);
    const found = await runThere(`${readOnly(join(root, "usr"))}; PATH=$PATH:/opt/bin ${folder}/install.sh`);
    expect(found).toMatchObject({ exitCode: 0, stderr: "", stdout: expect.stringContaining("'sudo k8s bootstrap'") });
    expect(await readlink(join(root, "opt/bin/k8s"))).toBe("/snap/k8s/current/bin/k8s");
    const missing = await runThere(`${readOnly(join(root, "usr"))}; ${folder}/install.sh`);
    expect(missing).toMatchObject({ exitCode: 0, stderr: "" });
    expect(missing.stdout).toContain("'sudo /snap/k8s/current/bin/k8s bootstrap'");
    for (const path of ["snap", "opt/k8sd"]) await rm(join(root, path), { recursive: true });
    const { exitCode, stderr } = await runThere(`${readOnly(root)}; ${folder}/install.sh`);
    expect(exitCode).toBe(1);
    expect(stderr).toContain(
      `snap/k8s cannot be created, because nothing can be written to ${root}. Create ${root}/snap`,
    );
  });

  test("keeps an older Kubernetes only when the node gets ready with it", async () => {
    await run(join(await release("one"), "install.sh"));
    await program("one/bin/kubelet", "echo Kubernetes v1.37.3");
    await cp(join(base, "one/bin/kubelet"), join(root, "snap/k8s/one/bin/kubelet"));
    await writeFile(join(base, "member"), "");
    const clock = join(base, "clock");
    await program("tools/sleep", "");
    await program("tools/date", `echo x >>${clock}; echo $(($(wc -l <${clock}) * 400))`);
    const older = await release("unready");
    await program("unready/bin/kubelet", "echo Kubernetes v1.36.12");
    const { exitCode, stderr } = await run(join(older, "install.sh"));
    expect({ exitCode, stderr }).toEqual({
      exitCode: 1,
      stderr:
        "cannot install k8sd: the node is not ready with k8sd 1.0.0: kubelet is stopped. The release before it, one, runs again.",
    });
    expect(await current()).toBe("one");
  });

  test("refuses an older Kubernetes at once while the node is stopped", async () => {
    await run(join(await release("one"), "install.sh"));
    await program("one/bin/kubelet", "echo Kubernetes v1.37.3");
    await program("one/bin/k8s", `echo "this node was stopped with 'k8s stop'" >&2; exit 1`);
    await cp(join(base, "one/bin/kubelet"), join(root, "snap/k8s/one/bin/kubelet"));
    await cp(join(base, "one/bin/k8s"), join(root, "snap/k8s/one/bin/k8s"));
    const before = await files();
    const older = await release("two");
    await program("two/bin/kubelet", "echo Kubernetes v1.36.12");
    const { exitCode, stderr } = await run(join(older, "install.sh"));
    expect([exitCode, stderr]).toEqual([1, expect.stringContaining("the node is stopped. Run 'sudo k8s start'")]);
    expect([await current(), await files()]).toEqual(["one", before]);
  });

  test("lets every user run the command, whatever the umask was", async () => {
    const folder = await release("one");
    await chmod(join(folder, "bin/k8s"), 0o700);
    await run(join(folder, "install.sh"));
    expect((await stat(join(root, "snap/k8s/one/bin/k8s"))).mode & 0o777).toBe(0o755);
  });

  test("refuses programs for another processor", async () => {
    const folder = await release("one");
    await writeFile(join(folder, "release"), "version=1.0.0\nrevision=one\nmachine=riscv64\n");
    const { stderr } = await run(join(folder, "install.sh"));
    expect(stderr).toContain("these programs are for riscv64. Get the archive for its architecture.");
  });

  test("refuses a damaged archive before it changes the release in use", async () => {
    await run(join(await release("one"), "install.sh"));
    const folder = await release("two");
    await writeFile(join(folder, "bin/k8s"), "");
    const { exitCode, stderr } = await run(join(folder, "install.sh"));
    expect(exitCode).toBe(1);
    expect(stderr).toContain("are damaged or missing. Unpack the archive again.");
    expect(await current()).toBe("one");
  });
});

describe("install.sh for an upgrade of the whole cluster", () => {
  const releases = async () => (await readdir(join(root, "snap/k8s"))).toSorted();

  beforeEach(async () => {
    await program("tools/sleep", "");
    await run(join(await release("one"), "install.sh"));
    await unit("k8s-kubelet.service", "/snap/k8s/current/bin/run-service kubelet");
    await writeFile(join(base, "systemctl"), "");
  });

  test("keeps the newest release beside the one in use, and starts nothing", async () => {
    for (const revision of ["two", "three"]) {
      const { exitCode, stdout, stderr } = await run(join(await release(revision), "install.sh"), "--stage");
      expect({ exitCode, stderr }).toEqual({ exitCode: 0, stderr: "" });
      expect(stdout).toContain("run 'sudo k8s upgrade plan' on a control plane.");
    }
    expect(await releases()).toEqual(["current", "directories", "one", "three"]);
    expect(await current()).toBe("one");
    expect(await readFile(join(base, "systemctl"), "utf8")).not.toMatch(/restart|stop/);
  });

  test("lets a package wait that upgrades itself", async () => {
    await writeFile(join(root, "snap/k8s/hold"), "");
    expect(await run(join(await release("two"), "install.sh"))).toMatchObject({ exitCode: 0, stderr: "" });
    expect(await current()).toBe("one");
    expect(await run(join(root, "snap/k8s/two/install.sh"), "--turn")).toMatchObject({ exitCode: 0, stderr: "" });
    expect(await current()).toBe("two");
    expect(await releases()).toEqual(["current", "directories", "hold", "two"]);
  });

  test("returns to the release before when the node does not get ready, and keeps both", async () => {
    // Each look at the clock takes 400 seconds.
    const clock = join(base, "clock");
    await program("tools/date", `echo x >>${clock}; echo $(($(wc -l <${clock}) * 400))`);
    await run(join(await release("unready"), "install.sh"), "--stage");
    const { exitCode, stderr } = await run(join(root, "snap/k8s/unready/install.sh"), "--turn");
    expect({ exitCode, stderr }).toEqual({
      exitCode: 1,
      stderr:
        "cannot install k8sd: the node is not ready with k8sd 1.0.0: kubelet is stopped. The release before it, one, runs again.",
    });
    expect(await current()).toBe("one");
    expect(await releases()).toEqual(["current", "directories", "one", "unready"]);
    const restarts = (await readFile(join(base, "systemctl"), "utf8")).match(/^(try-)?restart .*/gm);
    const both = ["restart k8sd --job-mode=ignore-dependencies", "try-restart k8s-kubelet.service"];
    expect(restarts).toEqual([...both, ...both]);
  });

  test("keeps the new release when the one before cannot read the data any more", async () => {
    const clock = join(base, "clock");
    await program("tools/date", `echo x >>${clock}; echo $(($(wc -l <${clock}) * 400))`);
    await run(join(await release("two"), "install.sh"), "--stage");
    await writeFile(join(base, "stopped"), "");
    const { exitCode, stderr } = await run(join(root, "snap/k8s/two/install.sh"), "--turn");
    expect(exitCode).toBe(1);
    expect(stderr).toMatch(
      /Neither was it with the release before, one: kubelet is stopped. It has k8sd 1.0.0 again.$/,
    );
    expect(await current()).toBe("two");
  });
});

test("the commands of docs/install.md install a release and upgrade it", async () => {
  const manual = await readFile(join(scripts, "../../docs/install.md"), "utf8");
  const commands = /^tar -xzf [^`]*/m.exec(manual)?.[0];
  expect(commands).toContain("install.sh\n");
  await program("tools/sudo", 'exec "$@"');
  const home = join(base, "home");
  await mkdir(join(home, "k8sd-main"), { recursive: true });
  for (const version of ["1.0.0", "1.1.0"]) {
    const name = `k8sd-${version}-linux-amd64`;
    await release(name);
    await execa("tar", ["-czf", join(home, `${name}.tar.gz`), "-C", base, name]);
    const { exitCode, stderr } = await run("sh", "-ec", `cd ${home}\n${commands}`);
    expect({ exitCode, stderr }).toEqual({ exitCode: 0, stderr: "" });
    expect(await current()).toBe(name);
    expect(await readdir(home)).toEqual(["k8sd-main"]);
  }
});
