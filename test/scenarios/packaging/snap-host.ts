import { cp, mkdir, mkdtemp, rm, writeFile } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { execa } from "execa";
import { runSnapd } from "../../../packaging/snap/pack.ts";
import { createHost } from "../../hosts/host.ts";
import type { Network } from "../../hosts/network.ts";
import type { Host, HostOptions } from "../../hosts/types.ts";
import type { Staged } from "../../stage.ts";

/** What hosts need to run Debian's snapd without its store. */
export interface SnapdFiles extends AsyncDisposable {
  /** Overlay layer for /usr. */
  readonly layer: string;
  /** Unpacked packages. */
  readonly tree: string;
  /** Directory of the snaps that snapd would download. */
  readonly snaps: string;
}

/** Stand-ins for the snaps that any classic snap needs. Its programs do not use their files. */
const bases: Readonly<Record<string, string>> = { core22: "base", snapd: "snapd" };
const snaps = "/mnt/snaps";

/** @param tree unpacked packages of snapd */
export async function prepareSnapd(tree: string): Promise<SnapdFiles> {
  const directory = await mkdtemp(join(tmpdir(), "k8sd-snapd-"));
  const layer = join(directory, "usr");
  for (const part of ["usr/.", "lib"])
    await cp(join(tree, part), join(layer, part.replace(/^usr/, "")), { recursive: true, verbatimSymlinks: true });
  // Hosts have no udevd.
  await writeFile(join(layer, "bin/udevadm"), "#!/bin/sh\nexit 0\n", { mode: 0o755 });
  for (const [name, type] of Object.entries(bases)) {
    const contents = join(directory, name);
    await mkdir(join(contents, "meta"), { recursive: true });
    await writeFile(join(contents, "meta/snap.yaml"), `name: ${name}\nversion: "1"\ntype: ${type}\nsummary: ${name}\n`);
    for (const folder of ["dev", "etc", "proc", "run", "sys", "tmp", "usr/lib/snapd", "var"])
      await mkdir(join(contents, folder), { recursive: true });
    await writeFile(join(contents, "usr/lib/snapd/info"), "VERSION=2.57.6\n");
    await runSnapd(tree, "snap", ["pack", contents, join(directory, "snaps")]);
  }
  return {
    layer,
    tree,
    snaps: join(directory, "snaps"),
    [Symbol.asyncDispose]: () => rm(directory, { recursive: true, force: true }),
  };
}

interface SnapHostOptions extends Required<Pick<HostOptions, "binds">> {
  readonly staged: Staged;
  readonly network: Network;
  readonly snapd: SnapdFiles;
}

export interface SnapHost {
  readonly host: Host;
  /** The host as a login shell sees it, with the commands of snaps. */
  readonly node: Pick<Host, "address" | "run" | "tryRun" | "journal">;
}

/** Creates a host with snapd, without our snap. */
export async function createSnapHost(
  name: string,
  { staged, network, snapd, binds }: SnapHostOptions,
): Promise<SnapHost> {
  const host = await createHost({
    name,
    network,
    usrLayers: [snapd.layer, ...staged.usrLayers.slice(-1)],
    binds: [{ from: snapd.snaps, to: snaps, readOnly: true }, ...binds],
  });
  try {
    await execa("cp", ["-aT", join(snapd.tree, "var"), join(host.root, "var")]);
    await mkdir(join(host.root, "snap"), { recursive: true });
    // A snap of snapd would replace the running one.
    await host.writeFile("/etc/systemd/system/snapd.service.d/host.conf", "[Service]\nEnvironment=SNAP_REEXEC=0\n");
    // Each snap is mounted through a loop device, and hosts have eight.
    await host.run("sh", "-c", "for n in $(seq 8 63); do mknod /dev/loop$n b 7 $n; done");
    await host.run("systemctl", "daemon-reload");
    await host.run("systemctl", "enable", "--now", "snapd.socket", "snapd.service");
    await host.run("snap", "wait", "system", "seed.loaded");
    for (const base of Object.keys(bases)) {
      const { exitCode, stdout, stderr } = await host.tryRun(
        ["snap", "install", "--dangerous", `${snaps}/${base}_1_all.snap`],
        { timeoutMs: 120_000 },
      );
      if (exitCode !== 0) throw new Error(`cannot install ${base}: ${stdout}${stderr}`);
    }
    // Other machines have reached them at their boot.
    await host.writeFile("/etc/systemd/system/network-online.target.d/host.conf", "[Unit]\nWants=network.target\n");
    await host.run("systemctl", "daemon-reload");
    await host.run("systemctl", "start", "network-online.target");
  } catch (error) {
    await host[Symbol.asyncDispose]();
    throw error;
  }
  const env = { PATH: "/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin:/snap/bin" };
  return {
    host,
    node: {
      address: host.address,
      run: (...argv) => host.run("env", `PATH=${env.PATH}`, ...argv),
      tryRun: (argv, options) => host.tryRun(argv, { ...options, env: { ...env, ...options?.env } }),
      journal: (unit) => host.journal(`snap.k8s.${unit}`),
    },
  };
}
