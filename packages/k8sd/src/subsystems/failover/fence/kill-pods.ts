import { rm, writeFile } from "node:fs/promises";
import { join } from "node:path";
import { exists } from "@k8sd/lib/read-file.ts";
import { killContainers } from "../../../core/host/containers.ts";
import type { Host } from "../../../core/host/host.ts";
import { killProcess, processIds, readProcessFile } from "../../../core/host/processes.ts";
import { mountPoints, resolved } from "../../../core/host/remove-tree.ts";

/** Below kubelet's directory. */
const ofVolume = /^\/(plugins|pods\/[^/]+\/(volumes|volume-subpaths|volumeDevices))\//;
const ofThisNode =
  /^\/pods\/[^/]+\/volumes\/kubernetes\.io~(secret|projected|empty-dir|configmap|downward-api|local-volume)\//;

/** The mounts through which the kernel may write to a volume that other nodes can use too, innermost first. */
export function sharedMounts(mounts: readonly string[], kubeletRoot: string): readonly string[] {
  return mounts.toReversed().filter((mount) => {
    const below = mount.startsWith(kubeletRoot) ? mount.slice(kubeletRoot.length) : "";
    return ofVolume.test(below) && !ofThisNode.test(below);
  });
}

/**
 * Kills kubelet and all containers, and unmounts their volumes. The permit must be gone, so that kubelet does not start again.
 * Throws when only a reset can fence the node.
 */
export async function killPods(host: Pick<Host, "paths" | "run">, signal: AbortSignal): Promise<void> {
  for (const pid of await processIds()) {
    if ((await readProcessFile(pid, "cmdline")).startsWith(`${join(host.paths.bin, "kubelet")}\0`)) killProcess(pid);
  }
  await killContainers(host.paths.containerd.socket, signal);
  await unmountVolumes(host, signal);
}

/** Otherwise the kernel would write its cache to a volume that has moved. */
async function unmountVolumes({ paths, run }: Pick<Host, "paths" | "run">, signal: AbortSignal): Promise<void> {
  // An unmount that hangs is no longer in the list of mounts.
  if (await exists(paths.fence.unmounting)) throw new Error("an earlier unmount has not ended");
  const mounts = sharedMounts(await mountPoints(), await resolved(paths.kubeletRoot));
  if (mounts.length === 0) return;
  // kubelet keeps such a device open.
  if (mounts.some((mount) => mount.includes("/volumeDevices/"))) throw new Error("a raw block volume is attached");
  await run(["sync", "-f", ...mounts], { signal });
  await writeFile(paths.fence.unmounting, "", { mode: 0o600 });
  try {
    await run(["umount", ...mounts], { signal });
  } finally {
    // A volume whose unmount was refused is still in the list.
    if (!signal.aborted) await rm(paths.fence.unmounting);
  }
}
