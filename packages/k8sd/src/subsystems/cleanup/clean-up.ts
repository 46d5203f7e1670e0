import { rm } from "node:fs/promises";
import { createConnection } from "node:net";
import { AppError } from "@k8sd/lib/app-error.ts";
import { exists } from "@k8sd/lib/read-file.ts";
import { unmountBelow } from "../../core/host/containers.ts";
import type { Host } from "../../core/host/host.ts";
import { clearDirectory, nodeDirectories } from "../../core/host/node-directories.ts";
import type { Paths } from "../../core/host/paths.ts";
import { createServiceFiles } from "../../core/host/services/service-files.ts";
import { isWithin, nodeDirectoriesAmong, removeEmptyDirectories } from "../../core/node/create-files.ts";
import type { Made } from "./files-of-node.ts";
import { cleanContainers, cleanNetwork } from "./remove-leftovers.ts";
import { isTakenOver } from "./taken-over-files.ts";

/** In the order in which the removal of the package runs them. */
export const cleanupParts = ["containers", "network", "containerd", "files"] as const;
export type CleanupPart = (typeof cleanupParts)[number];

/**
 * Removes what a node left on its machine when neither its services nor k8sd run. Each part can run again, and removes
 * only what the node's journal lists.
 */
export async function cleanUp(
  part: CleanupPart,
  made: Made | undefined,
  { run }: Pick<Host, "run">,
  signal: AbortSignal,
): Promise<void> {
  if (made === undefined) return;
  const { paths } = made;
  if (await listens(paths.containerd.socket)) {
    throw new AppError("conflict", `cannot clean up the ${part} of this node: its containerd is running`, {
      remedy: "Run 'k8s leave' first. If that is not possible, stop the node's services.",
    });
  }
  const host = { paths, run };
  switch (part) {
    case "containers":
      if (made.kubernetes) await cleanContainers(host, signal);
      return;
    case "network":
      if (made.kubernetes) await cleanNetwork(host, signal);
      return removeMade(made, [paths.cniConf, paths.cniState], host, signal);
    case "containerd": {
      const { configDir, rootDir, stateDir, optDir, nriDir } = paths.containerd;
      await createServiceFiles(paths).remove("containerd");
      return removeMade(made, [configDir, rootDir, stateDir, optDir, nriDir, paths.cniBin], host, signal);
    }
    case "files": {
      // Files below $SNAP_COMMON are removed with the package, which may keep a copy of them.
      const elsewhere = (path: string): boolean => !isWithin(path, paths.snapCommon);
      const own = Object.values(nodeDirectories(paths)).map(({ path }) => path);
      const rest = [...made.files, ...own].filter(elsewhere);
      await removeMade(made, rest, host, signal);
      // Their files are gone by now, also those of the settings of the kernel.
      return removeEmptyDirectories(made.directories.filter(elsewhere));
    }
  }
}

/**
 * Removes the node's files at these places, and the directories that it created there and above unless they have other
 * content now.
 */
async function removeMade(
  { files, directories, emptied }: Made,
  places: readonly string[],
  host: Pick<Host, "run"> & { readonly paths: Paths },
  signal: AbortSignal,
): Promise<void> {
  const within = (path: string): boolean => places.some((place) => isWithin(path, place));
  const own = nodeDirectoriesAmong([...directories, ...emptied].filter(within), host.paths);
  // Unmounts first, because volumes of Pods are not the node's files.
  await unmountBelow(own, host, signal);
  for (const file of files.filter(within)) if (!(await isTakenOver(file, host.paths))) await rm(file, { force: true });
  for (const directory of own) await clearDirectory(directory);
  await removeEmptyDirectories(
    directories.filter((path) => within(path) || places.some((place) => isWithin(place, path))),
  );
}

async function listens(socket: string): Promise<boolean> {
  if (!(await exists(socket))) return false;
  const { promise, resolve } = Promise.withResolvers<boolean>();
  const connection = createConnection(socket, () => resolve(true));
  connection.on("error", () => resolve(false));
  return promise.finally(() => connection.destroy());
}
