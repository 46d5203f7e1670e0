import { access, lstat, mkdir, readdir, readFile, readlink, stat, symlink, writeFile } from "node:fs/promises";
import { dirname, join } from "node:path";
import { describe, expect, test } from "vitest";
import { inspectMachine } from "../../../../src/core/components/inspect-machine.ts";
import { cniPluginNames, installCniPlugins } from "../../../../src/subsystems/network/cni/cni-plugins.ts";
import { temporaryNode } from "./support.ts";

const signal = AbortSignal.timeout(240_000);

describe("installCniPlugins", () => {
  test("copies a single program, executable only for root, and links each plugin to it", async () => {
    await using node = await temporaryNode();
    const from = join(node.base, "snap/bin/cni");
    const to = join(node.base, "opt/cni/bin");
    await mkdir(dirname(from), { recursive: true });
    await writeFile(from, "program");
    await mkdir(to, { recursive: true });
    await writeFile(join(to, "cilium-cni"), "another network's");
    await writeFile(join(to, "bridge"), "left by something else");

    expect(await installCniPlugins({ from, to }, signal)).toBe("changed");
    expect((await readdir(to)).sort()).toEqual([...cniPluginNames, "cilium-cni", "cni"].sort());
    expect((await stat(join(to, "cni"))).mode & 0o777).toBe(0o700);
    for (const name of cniPluginNames) expect(await readlink(join(to, name))).toBe("cni");
    expect(await readFile(join(to, "cilium-cni"), "utf8")).toBe("another network's");
    expect(await installCniPlugins({ from, to }, signal)).toBe("unchanged");

    await writeFile(from, "a newer one");
    expect(await installCniPlugins({ from, to }, signal)).toBe("changed");
    expect(await readFile(join(to, "portmap"), "utf8")).toBe("a newer one");
  });

  test("copies each program of a directory", async () => {
    await using node = await temporaryNode();
    const from = join(node.base, "cni");
    const to = join(node.base, "bin");
    await mkdir(from);
    for (const name of ["bridge", "portmap", "README"]) await writeFile(join(from, name), name);
    await mkdir(to);
    await symlink("cni", join(to, "bridge"));
    expect(await installCniPlugins({ from, to }, signal)).toBe("changed");
    expect((await readdir(to)).sort()).toEqual(["bridge", "portmap"]);
    expect((await lstat(join(to, "bridge"))).isFile()).toBe(true);
    expect(await installCniPlugins({ from, to }, signal)).toBe("unchanged");
  });

  test("keeps plugins that others installed", async () => {
    await using node = await temporaryNode();
    const from = join(node.base, "cni");
    const to = join(node.base, "bin");
    for (const [folder, content] of [
      [from, "ours"],
      [to, "theirs"],
    ] as const) {
      await mkdir(folder);
      await writeFile(join(folder, "bridge"), content);
    }
    await writeFile(join(from, "portmap"), "ours");
    await installCniPlugins({ from, to, foreign: new Set(["bridge"]) }, signal);
    expect(await readFile(join(to, "bridge"), "utf8")).toBe("theirs");
    expect(await readFile(join(to, "portmap"), "utf8")).toBe("ours");
  });

  test("fails with a remedy when the plugins are missing", async () => {
    await using node = await temporaryNode();
    const options = { from: join(node.base, "none"), to: join(node.base, "bin") };
    await expect(installCniPlugins(options, signal)).rejects.toMatchObject({
      retryable: false,
      remedy: expect.any(String),
    });
    await expect(access(options.to)).rejects.toThrow();
  });
});

describe("inspectMachine", () => {
  async function machine(files: Readonly<Record<string, string>>, folders: readonly string[] = []) {
    await using node = await temporaryNode();
    for (const folder of folders) await mkdir(join(node.base, folder), { recursive: true });
    for (const [path, content] of Object.entries(files)) {
      await mkdir(dirname(join(node.base, path)), { recursive: true });
      await writeFile(join(node.base, path), content);
    }
    // The facts are read while the folder is there.
    return { ...(await inspectMachine(node.base)) };
  }

  test("finds no special facts on a plain machine", async () => {
    expect(await machine({})).toEqual({
      systemd: false,
      appArmor: false,
      oomScoreAdjustable: false,
      conntrackWritable: false,
      size: { memoryBytes: 0, cpus: 0, tasks: 0 },
      mtus: {},
    });
  });

  test("finds all facts on a machine that has them", async () => {
    const files = {
      "sys/module/apparmor/parameters/enabled": "Y\n",
      "sys/module/nf_conntrack/parameters/hashsize": "1\n",
      "proc/self/status": "Name:\tx\nCapEff:\t000001ffffffffff\n",
      "proc/sys/net/netfilter/nf_conntrack_max": "1\n",
      "proc/meminfo": "MemTotal:        4000000 kB\nMemFree:          100 kB\n",
      "proc/stat": "cpu  2 0 2\ncpu0 1 0 1\ncpu1 1 0 1\nintr 5\n",
      "proc/sys/kernel/pid_max": "4194304\n",
      "proc/sys/kernel/threads-max": "30000\n",
    };
    expect(await machine(files, ["run/systemd/system"])).toEqual({
      systemd: true,
      appArmor: true,
      oomScoreAdjustable: true,
      conntrackWritable: true,
      size: { memoryBytes: 4_096_000_000, cpus: 2, tasks: 30_000 },
      mtus: {},
    });
  });

  test("looks for connection tracking at each use, because its module may be loaded later", async () => {
    await using node = await temporaryNode();
    const found = await inspectMachine(node.base);
    expect(found.conntrackWritable).toBe(false);
    for (const path of ["proc/sys/net/netfilter/nf_conntrack_max", "sys/module/nf_conntrack/parameters/hashsize"]) {
      await mkdir(dirname(join(node.base, path)), { recursive: true });
      await writeFile(join(node.base, path), "1\n");
    }
    expect(found.conntrackWritable).toBe(true);
  });

  test("reports that a machine without CAP_SYS_RESOURCE cannot lower oom scores", async () => {
    const { oomScoreAdjustable } = await machine({ "proc/self/status": "CapEff:\t000001fffeffffff\n" });
    expect(oomScoreAdjustable).toBe(false);
  });
});
