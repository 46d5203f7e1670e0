import { mkdir, readdir, readFile, rm, stat } from "node:fs/promises";
import { join } from "node:path";
import { execa } from "execa";
import { afterEach, beforeEach, describe, expect, test } from "vitest";
import { packageDebian } from "../../archive/debian.ts";
import { base, createMachine, current, files, release, removeMachine, root, run, unit } from "./machine.ts";

beforeEach(createMachine);
afterEach(removeMachine);

describe("the Debian package", () => {
  let before: readonly string[];
  const script = (name: string) => join(base, "control", name);

  beforeEach(async () => {
    const deb = join(base, "k8sd.deb");
    const tree = await release("one");
    await packageDebian(deb, { tree, version: "1.0.0", architecture: "amd64", compression: 1 });
    const { stdout: fields } = await execa("dpkg-deb", [
      "--field",
      deb,
      "Package",
      "Version",
      "Architecture",
      "Depends",
    ]);
    expect(fields).toContain("Package: k8sd\nVersion: 1.0.0\nArchitecture: amd64\n");
    // Some programs of the archive need them.
    expect(fields).toMatch(/^Depends: .*libc6 .*libseccomp2, libstdc\+\+6/m);
    await execa("dpkg-deb", ["--control", deb, join(base, "control")]);
    await execa("dpkg-deb", ["--extract", deb, root]);
    before = await files();
  });

  test("installs the same programs without copying them, and removes them", async () => {
    expect(await run(script("postinst"), "configure")).toMatchObject({ exitCode: 0, stderr: "" });
    const inode = (path: string) => stat(join(root, path, "bin/k8s")).then(({ ino }) => ino);
    expect(await inode("snap/k8s/current")).toBe(await inode("usr/lib/k8sd"));
    expect(await readdir(join(root, "usr/local/bin"))).toEqual([]);
    // An upgrade calls it too.
    expect(await run(script("prerm"), "upgrade", "1.0.1")).toMatchObject({ exitCode: 0 });
    expect(await current()).toBe("one");
    expect(await run(script("prerm"), "remove")).toMatchObject({ exitCode: 0, stderr: "" });
    expect(await files()).toEqual(before.filter((path) => !path.startsWith("var/snap")));
  });

  test("can be installed while an image is built, and starts with the machine", async () => {
    await rm(join(root, "run/systemd"), { recursive: true });
    expect(await run(script("postinst"), "configure")).toMatchObject({
      exitCode: 0,
      stdout: expect.stringContaining("k8sd 1.0.0 is installed, and starts with systemd."),
      stderr: "",
    });
    expect(await current()).toBe("one");
    const commands = await readFile(join(base, "systemctl"), "utf8");
    expect(commands).toContain("enable --quiet k8sd\n");
    expect(commands).not.toContain("start");
  });

  test("can be removed after it refused a machine with the snap", async () => {
    await unit("snap.k8s.k8sd.service", "/bin/true");
    await mkdir(join(root, "snap/k8s/current"), { recursive: true });
    expect(await run(script("postinst"), "configure")).toMatchObject({ exitCode: 1 });
    expect(await run(script("prerm"), "remove")).toMatchObject({ exitCode: 0, stdout: "" });
    expect(await files()).toContain("snap/k8s/current");
  });
});
