import { existsSync } from "node:fs";
import { cp, mkdir, mkdtemp, readdir, rm, symlink, writeFile } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { execa } from "execa";
import { afterEach, beforeEach, describe, expect, test } from "vitest";
import { scripts } from "./machine.ts";

let base: string;
beforeEach(async () => {
  base = await mkdtemp(join(tmpdir(), "k8s npm "));
});
afterEach(() => rm(base, { recursive: true, force: true }));

describe("the command k8s of the npm package", () => {
  /** An installed package, whose installation prints its arguments and then fails. */
  async function installPackage(): Promise<string> {
    const directory = join(base, "lib/node_modules/k8sd");
    const release = join(base, "k8sd-1.0.0-linux-amd64");
    for (const each of [join(directory, "packaging/npm"), join(directory, "dist/npm"), release, join(base, "bin")]) {
      await mkdir(each, { recursive: true });
    }
    await cp(join(scripts, "../npm/k8s"), join(directory, "packaging/npm/k8s"));
    await writeFile(join(release, "install.sh"), '#!/bin/sh\necho "$@"\nexit 3\n', { mode: 0o755 });
    await execa("tar", [
      "-czf",
      join(directory, "dist/npm/k8sd-1.0.0-linux-amd64.tar.gz"),
      "-C",
      base,
      "k8sd-1.0.0-linux-amd64",
    ]);
    await symlink("../lib/node_modules/k8sd/packaging/npm/k8s", join(base, "bin/k8s"));
    return directory;
  }

  test("runs the installation of the archive, and deletes the unpacked files", async () => {
    const directory = await installPackage();
    await writeFile(join(base, "id"), "#!/bin/sh\necho 0\n", { mode: 0o755 });
    const env = { PATH: `${base}:${process.env.PATH}` };
    const result = await execa(join(base, "bin/k8s"), ["install", "--check", "--mirror", "a b"], {
      env,
      reject: false,
    });
    expect(result).toMatchObject({ exitCode: 3, stdout: "--check --mirror a b", stderr: "" });
    expect((await readdir(directory)).toSorted()).toEqual(["dist", "packaging"]);
  });

  // On a machine with k8sd, the command runs the installed program instead.
  test.skipIf(existsSync("/snap/k8s/current"))("explains what to do before the installation", async () => {
    await installPackage();
    const result = await execa(join(base, "bin/k8s"), ["status"], { reject: false });
    expect(result).toMatchObject({ exitCode: 1, stderr: expect.stringContaining("Run 'sudo k8s install'") });
  });
});
