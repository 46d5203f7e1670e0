import { appendFile, cp, mkdir, mkdtemp, readdir, rm, writeFile } from "node:fs/promises";
import { tmpdir } from "node:os";
import { basename, join, resolve } from "node:path";
import { execa } from "execa";
import { stageSnap } from "../../../packaging/stage/stage.ts";
import { ensureComponents } from "../../../packaging/upstream/ensure-components.ts";
import { createHost } from "../../hosts/host.ts";
import type { Network } from "../../hosts/network.ts";
import type { Host } from "../../hosts/types.ts";
import { daemonFlagsFile, waitForDaemon } from "../../node.ts";
import type { Staged } from "../../stage.ts";

const repository = resolve(import.meta.dirname, "../../..");

export interface ReleaseHostOptions {
  readonly name: string;
  readonly staged: Staged;
  readonly network: Network;
  /** Version of the installed release. */
  readonly version: string;
  readonly flags?: readonly string[];
  /** Environment variables of the daemon, for example for fault points. */
  readonly env?: Readonly<Record<string, string>>;
  /** Further layers for /usr. */
  readonly usrLayers?: readonly string[];
  /** Keeps the real directories in /snap and /var/snap, as k8sd 0.1 did. */
  readonly inSnapDirectories?: boolean;
}

/** A host on which `install.sh` has installed a release. */
export async function createReleaseHost({
  name,
  staged,
  network,
  version,
  flags = [],
  env = {},
  usrLayers = [],
  inSnapDirectories = false,
}: ReleaseHostOptions): Promise<Host> {
  // The host's /usr/local, because the rest of its /usr is read-only.
  const local = await mkdtemp(join(tmpdir(), "k8sd-local-"));
  await mkdir(join(local, "bin"));
  const host = await createHost({
    name,
    network,
    usrLayers: [...usrLayers, ...staged.usrLayers.slice(-1)],
    binds: [{ from: local, to: "/usr/local" }],
  });
  try {
    await host.writeFile(daemonFlagsFile, flags.map((flag) => `${flag}\n`).join(""), 0o600);
    const variables = Object.entries(env).map((pair) => `${pair.join("=")}\n`);
    await host.writeFile(`${daemonFlagsFile}-env`, variables.join(""), 0o600);
    const images = join(host.root, "var/snap/k8s/common/images");
    await mkdir(images, { recursive: true });
    for (const archive of staged.images) await cp(archive, join(images, basename(archive)));
    await stageRelease(host, staged.snap, version);
    const mover = join(host.root, "snap/k8s", version, "move-directories.sh");
    if (inSnapDirectories) await appendFile(mover, "move_directories() { :; }\n");
    await host.run(`/snap/k8s/${version}/install.sh`);
    await waitForDaemon(host);
    return Object.assign(host, {
      [Symbol.asyncDispose]: async () => {
        await host.destroy();
        await rm(local, { recursive: true, force: true });
      },
    });
  } catch (error) {
    await host.destroy();
    throw error;
  }
}

/** For a hook that calls `stageEarlierPrograms`, which builds Kubernetes the first time. */
export const firstBuildMs = 3_600_000;

/** The programs of this repository with upstream programs of earlier releases. */
export async function stageEarlierPrograms(staged: Staged): Promise<Staged> {
  const also = ["kubernetes-1.36", "containerd-2.1", "etcd-3.5"];
  const { root } = await ensureComponents({ also, report: (line) => console.error(line) });
  const snap = join(repository, "dist", "snap-earlier");
  await stageSnap({ out: snap, components: root });
  return { ...staged, snap };
}

/** Puts a release where `install.sh --stage` copies it to, with links instead of copies of its 500 MB. */
export async function stageRelease(host: Host, snap: string, version: string): Promise<void> {
  const folder = join(host.root, "snap/k8s", version);
  await mkdir(join(host.root, "snap/k8s"), { recursive: true });
  await rm(folder, { recursive: true, force: true });
  await execa("cp", ["-al", snap, folder]).catch(async () => {
    await rm(folder, { recursive: true, force: true });
    await execa("cp", ["-a", snap, folder]);
  });
  await mkdir(join(folder, "hooks"));
  for (const script of ["install.sh", "uninstall.sh", "move-directories.sh", "restore-links.sh"])
    await cp(join(repository, "packaging/archive", script), join(folder, script));
  for (const hook of await readdir(join(repository, "snap/hooks"))) {
    await cp(join(repository, "snap/hooks", hook), join(folder, "hooks", hook));
  }
  const { stdout: machine } = await execa("uname", ["-m"]);
  await writeFile(join(folder, "release"), `version=${version}\nrevision=${version}\nmachine=${machine}\n`);
}

/** The release in use on a host. */
export const releaseOf = async (host: Host): Promise<string> =>
  (await host.run("readlink", "/snap/k8s/current")).stdout.trim();
