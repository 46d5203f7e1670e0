import { randomBytes } from "node:crypto";
import {
  chmod,
  copyFile,
  lstat,
  mkdir,
  readdir,
  readFile,
  readlink,
  rename,
  rm,
  stat,
  symlink,
} from "node:fs/promises";
import { join } from "node:path";
import { AppError, isMissingFile } from "@k8sd/lib/app-error.ts";
import { exists } from "@k8sd/lib/read-file.ts";
import { isOwnPlugin, pluginMode } from "../../../core/host/node-directories.ts";

/** The CNI reference plugins. */
export const cniPluginNames = [
  "bandwidth",
  "bridge",
  "dhcp",
  "firewall",
  "host-device",
  "host-local",
  "ipvlan",
  "loopback",
  "macvlan",
  "portmap",
  "ptp",
  "sbr",
  "static",
  "tuning",
  "vlan",
  "vrf",
] as const;

export interface CniPluginsOptions {
  /** `$SNAP/bin/cni`: one program with all plugins, or a directory with one program for each. */
  readonly from: string;
  /** containerd's plugin directory. */
  readonly to: string;
  /** Plugins in that directory that k8sd did not install and does not replace. */
  readonly foreign?: ReadonlySet<string>;
}

/**
 * Copies the plugins to containerd's plugin directory. Links would break with a refresh of the snap, and a running
 * program can only be replaced by a rename.
 */
export async function installCniPlugins(
  options: CniPluginsOptions,
  signal: AbortSignal,
): Promise<"unchanged" | "changed"> {
  const { from, to, foreign = new Set() } = options;
  const ours = cniPluginNames.filter((name) => !foreign.has(name));
  const source = await stat(from).catch((error: unknown) => {
    if (!isMissingFile(error)) throw error;
    throw new AppError("unavailable", `cannot install network plugins: ${from} is missing`, {
      retryable: false,
      remedy: "The installation is incomplete: install k8s again.",
    });
  });
  await mkdir(to, { recursive: true, mode: 0o755 });
  let changed = false;
  if (source.isDirectory()) {
    const present = new Set(await readdir(from));
    for (const name of ours.filter((plugin) => present.has(plugin))) {
      signal.throwIfAborted();
      changed = (await copyProgram(join(from, name), join(to, name))) || changed;
    }
  } else {
    changed = await copyProgram(from, join(to, "cni"));
    for (const name of ours) {
      signal.throwIfAborted();
      changed = (await linkTo("cni", join(to, name))) || changed;
    }
  }
  return changed ? "changed" : "unchanged";
}

/** True when a plugin of every Pod network is gone, for example with a package that owned the directory. */
export async function lacksCniPlugins(folder: string): Promise<boolean> {
  const needed = ["bandwidth", "bridge", "host-local", "loopback", "portmap"];
  return (await Promise.all(needed.map((name) => exists(join(folder, name))))).includes(false);
}

/** Finds plugins that k8sd did not install. */
export async function foreignCniPlugins(folder: string): Promise<ReadonlySet<string>> {
  const found = await Promise.all(
    cniPluginNames.map(async (name) => {
      const isOurs = await isOwnPlugin(join(folder, name)).catch(absent);
      return isOurs === false ? [name] : [];
    }),
  );
  return new Set(found.flat());
}

async function copyProgram(from: string, to: string): Promise<boolean> {
  const existing = await lstat(to).catch(absent);
  if (existing?.isFile() && (await sameContent(from, to))) {
    if ((existing.mode & 0o777) === pluginMode) return false;
    await chmod(to, pluginMode);
    return true;
  }
  return replace(to, async (temporary) => {
    await copyFile(from, temporary);
    await chmod(temporary, pluginMode);
  });
}

async function linkTo(target: string, path: string): Promise<boolean> {
  const existing = await lstat(path).catch(absent);
  if (existing?.isSymbolicLink() && (await readlink(path)) === target) return false;
  return replace(path, (temporary) => symlink(target, temporary));
}

async function replace(path: string, create: (temporary: string) => Promise<void>): Promise<true> {
  const temporary = `${path}.tmp-${randomBytes(6).toString("hex")}`;
  try {
    await create(temporary);
    await rename(temporary, path);
  } catch (error) {
    await rm(temporary, { force: true });
    throw error;
  }
  return true;
}

async function sameContent(a: string, b: string): Promise<boolean> {
  const [left, right] = await Promise.all([stat(a), stat(b)]);
  return left.size === right.size && (await readFile(a)).equals(await readFile(b));
}

function absent(error: unknown): undefined {
  if (!isMissingFile(error)) throw error;
}
