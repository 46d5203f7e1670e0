import type { Dirent } from "node:fs";
import { lstat, readdir, readlink, rmdir } from "node:fs/promises";
import { join } from "node:path";
import { isMissingFile } from "@k8sd/lib/app-error.ts";
import type { Paths } from "./paths.ts";
import { lostAndFound, removeEntries } from "./remove-tree.ts";

/** A directory that the node fills. Users and other tools may put their own files beside the node's. */
export interface NodeDirectory {
  readonly path: string;
  /** The subdirectories that k8sd and the components create. */
  readonly subdirectories?: RegExp;
  /** The files that they create. Default: all but snapshots, their key and YAML files. */
  readonly files?: RegExp | ((path: string) => Promise<boolean>);
}

const ofUsers = /\.(k8s-snapshot|ya?ml)$|^local\.key$/;
const none = async (): Promise<boolean> => false;
const any = /^/;
/** A copy that was killed before it had its mode and name. */
const unfinishedPlugin = /\.tmp-[\da-f]{12}$/;
/** Tells k8sd's copies of the CNI plugins from those of other tools, which install theirs for all users. */
export const pluginMode = 0o700;

/** `packaging/archive/node-data.sh` has the same rules for `$SNAP_COMMON`. */
export function nodeDirectories(paths: Paths) {
  const { rootDir, stateDir, optDir, nriDir } = paths.containerd;
  return {
    lock: { path: paths.lock, subdirectories: /^(applied-args|started-args|processes)$/ },
    confD: {
      path: paths.confD,
      files:
        /^(auth-token-webhook\.conf|authorization(\.yaml|-webhook\.conf)|(kubelet|k8sd-audit-policy|k8sd-authentication)\.yaml|k8s-apiserver-proxy\.json)$/,
    },
    kubernetes: { path: paths.kubernetes, files: /^(admin|controller|scheduler|proxy|kubelet)\.conf$/ },
    pki: { path: paths.pki, subdirectories: /^etcd$/ },
    datastore: {
      path: paths.datastore,
      subdirectories: /^(snapshot-\w{6}|before-epoch-.*)$/,
      files: /^datastore\.db(-wal|-shm|-journal|\.lock|\.lock-journal|\.wal-size|\.vacuum)?$/,
    },
    etcd: { path: paths.etcd, subdirectories: /^(data|migration|recovery|(before-epoch|damaged)-.*)$/, files: none },
    kubelet: {
      path: paths.kubeletRoot,
      subdirectories:
        /^(pods|pods-api|plugins|plugins_registry|device-plugins|pod-resources|pki|checkpoints|image_manager)$/,
      // Checkpoints, and their unfinished copies.
      files: /_(state|checkpoint)$|^\.\d+$/,
    },
    podLogs: { path: paths.podLogs, subdirectories: /^[^_]+_[^_]+_[\da-f-]{32,36}$/ },
    auditLogs: { path: paths.auditLogs, files: /^audit(-[\dT.-]+)?\.log$/ },
    containerLogs: { path: paths.containerLogs },
    cniBin: { path: paths.cniBin, files: async (path) => unfinishedPlugin.test(path) || isOwnPlugin(path) },
    cniState: { path: paths.cniState, subdirectories: /^(networks|results)$/ },
    containerdRoot: { path: rootDir, subdirectories: /^(io\.containerd\..*|tmpmounts|damaged-.*)$/ },
    containerdState: { path: stateDir, subdirectories: any, files: any },
    containerdOpt: { path: optDir, files: none },
    nri: { path: nriDir },
  } as const satisfies Record<string, NodeDirectory>;
}

/** Recognises a CNI plugin that k8sd installed by its type and mode. */
export async function isOwnPlugin(path: string): Promise<boolean> {
  const file = await lstat(path);
  return file.isSymbolicLink() ? (await readlink(path)) === "cni" : (file.mode & 0o777) === pluginMode;
}

/** The names in the directory that belong to the node. */
export async function ownNames(directory: NodeDirectory): Promise<readonly string[]> {
  const entries = await entriesOf(directory.path);
  const isOwn = await Promise.all(entries.map((entry) => belongsToNode(entry, directory)));
  return entries.filter((_entry, index) => isOwn[index]).map(({ name }) => name);
}

async function belongsToNode(entry: Dirent, { path, subdirectories, files }: NodeDirectory): Promise<boolean> {
  if (entry.isDirectory()) return subdirectories?.test(entry.name) === true;
  if (files === undefined) return !ofUsers.test(entry.name);
  return typeof files === "function" ? files(join(path, entry.name)) : files.test(entry.name);
}

/** Deletes what belongs to the node. Empty subdirectories go too, because newer components may create others. */
export async function clearDirectory(directory: NodeDirectory): Promise<void> {
  await removeEntries(directory.path, await ownNames(directory));
  for (const entry of await entriesOf(directory.path)) {
    if (!entry.isDirectory()) continue;
    await rmdir(join(directory.path, entry.name)).catch(() => {
      // It has files, or is a mount point.
    });
  }
}

async function entriesOf(path: string): Promise<readonly Dirent[]> {
  try {
    return (await readdir(path, { withFileTypes: true })).filter(({ name }) => name !== lostAndFound);
  } catch (error) {
    if (isMissingFile(error)) return [];
    throw error;
  }
}
