import { cp, mkdir, mkdtemp, rm, writeFile } from "node:fs/promises";
import { tmpdir } from "node:os";
import { basename, join } from "node:path";
import { expect, vi } from "vitest";
import { webImage } from "../../../packaging/upstream/images/names.ts";
import { kubectl, type NodeHost } from "../../expect-node.ts";
import { createHost } from "../../hosts/host.ts";
import { scanHost } from "../../hosts/scan.ts";
import type { Host, HostOptions, HostSnapshot } from "../../hosts/types.ts";
import type { Staged } from "../../stage.ts";

/** Packages are large, and a busy machine needs minutes to compress one. */
export const packageMs = 1_800_000;

/** What apt and dpkg change on any machine. */
export const ofApt = /\/(var\/(lib|cache|log)\/(apt|dpkg)|etc\/(apt|dpkg|alternatives))|\/var\/log\/alternatives/;

/** A host without k8sd, on which packages can be installed. */
export interface InstallHost extends AsyncDisposable {
  readonly host: Host;
  /** Files in /usr with k8s in their path. */
  traces(): Promise<string>;
}

/** Creates a host with a /usr of its own. That of other hosts is the machine's, and read-only. */
export async function createInstallHost(staged: Staged, options: HostOptions = {}): Promise<InstallHost> {
  const changes = await mkdtemp(join(tmpdir(), "k8sd-usr-"));
  for (const name of ["upper", "work"]) await mkdir(join(changes, name));
  const host = await createHost({
    usrLayers: staged.usrLayers.slice(-1),
    ...options,
    binds: [{ from: changes, to: "/mnt/usr" }, ...(options.binds ?? [])],
  });
  const usr = "lowerdir=/usr,upperdir=/mnt/usr/upper,workdir=/mnt/usr/work";
  await host.run("mount", "-t", "overlay", "-o", usr, "overlay", "/usr");
  // Other machines have reached it at their boot. The daemon's unit wants it, and systemd never ends it.
  await host.run("systemctl", "start", "network-online.target");
  return {
    host,
    traces: async () => (await host.run("find", "/usr", "-path", "*k8s*", "-not", "-path", "/usr/src/*")).stdout,
    [Symbol.asyncDispose]: async () => {
      await host[Symbol.asyncDispose]();
      await rm(changes, { recursive: true, force: true });
    },
  };
}

/** Lets k8sd import the images, because the host has no registry. */
export async function giveImages(host: Host, staged: Staged): Promise<void> {
  const directory = join(host.root, "var/snap/k8s/common/images");
  await mkdir(directory, { recursive: true });
  for (const image of staged.images) await cp(image, join(directory, basename(image)));
}

/** Pretends that the dependencies of a package are installed, as the host has them from a layer. */
export async function installDependencies(host: Host, names: readonly string[]): Promise<void> {
  for (const directory of [
    "lib/dpkg/info",
    "lib/dpkg/updates",
    "lib/apt/lists/partial",
    "cache/apt/archives/partial",
  ]) {
    await mkdir(join(host.root, "var", directory), { recursive: true });
  }
  for (const directory of ["apt/apt.conf.d", "apt/preferences.d", "dpkg/dpkg.cfg.d"]) {
    await mkdir(join(host.root, "etc", directory), { recursive: true });
  }
  const entries = names.map(
    (name) => `Package: ${name}
Status: install ok installed
Maintainer: nobody
Architecture: all
Multi-Arch: foreign
Version: 100
Description: in /usr of this host
`,
  );
  await writeFile(join(host.root, "var/lib/dpkg/status"), entries.join("\n"));
}

/** Starts a Pod with a web server and its Service. Returns a function that reads the ID of its container. */
export async function startWeb(host: NodeHost): Promise<() => Promise<string>> {
  // Fails until Kubernetes has created the default service account.
  const service = ["--port=80", "--expose"];
  const run = () => kubectl(host, "run", "web", `--image=${webImage}`, "--image-pull-policy=IfNotPresent", ...service);
  await vi.waitFor(run, { timeout: 60_000, interval: 1_000 });
  await kubectl(host, "wait", "pod/web", "--for=condition=Ready", "--timeout=120s");
  return () => kubectl(host, "get", "pod/web", "-o", "jsonpath={.status.containerStatuses[0].containerID}");
}

/** Expects that the Service of `startWeb` answers on the node. */
export async function servesPage(host: NodeHost): Promise<void> {
  const address = await kubectl(host, "get", "service/web", "-o", "jsonpath={.spec.clusterIP}");
  const page = () => host.tryRun(["curl", "-sS", "--max-time", "5", `http://${address}/cgi-bin/hostname`]);
  await expect.poll(async () => (await page()).stdout).toBe("web\n");
}

/** Unpacks a release archive, and returns the path of its installer. */
export async function unpack(host: Host, archive: string): Promise<string> {
  await host.run("rm", "-rf", "/root/k8sd");
  await host.run("mkdir", "/root/k8sd");
  const tar = ["tar", "-C", "/root/k8sd", "--strip-components=1", "-xf", archive];
  const { exitCode, stderr } = await host.tryRun(tar, { timeoutMs: 600_000 });
  expect(exitCode, stderr).toBe(0);
  return "/root/k8sd/install.sh";
}

/** What an uninstallation has to bring back. */
export interface Untouched {
  readonly snapshot: HostSnapshot;
  readonly traces: string;
}

export async function untouched({ host, traces }: InstallHost): Promise<Untouched> {
  return { snapshot: await host.snapshot(), traces: await traces() };
}

/** Uninstalls k8sd, and compares the machine with its state before the installation. */
export async function uninstallsWithoutTrace({ host, traces }: InstallHost, before: Untouched): Promise<void> {
  await host.run("rm", "-rf", "/root/k8sd");
  // The archives of `giveImages` belong to the user, and would stay.
  await host.run("sh", "-c", "[ -d /snap/k8s/current/images ] || rm -f /var/snap/k8s/common/images/*.tar");
  const uninstall = ["/snap/k8s/current/uninstall.sh", "--yes"];
  const { exitCode, stdout, stderr } = await host.tryRun(uninstall, { timeoutMs: 300_000 });
  expect(exitCode, stderr).toBe(0);
  if (stdout.includes("sudo npm uninstall --global k8sd")) await host.run("npm", "uninstall", "--global", "k8sd");
  // npm and kubectl keep files of their own in the home directory.
  await host.run("rm", "-rf", "/root/.kube", "/root/.npm");
  // The kernel removes interfaces with a delay.
  await expect.poll(() => scanHost(host, before.snapshot), { timeout: 60_000, interval: 2_000 }).toEqual([]);
  expect(await traces()).toBe(before.traces);
}
