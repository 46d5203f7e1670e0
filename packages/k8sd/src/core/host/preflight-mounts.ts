import { mkdir, mkdtemp, readFile, rm } from "node:fs/promises";
import { join } from "node:path";
import { errorText } from "@k8sd/lib/app-error.ts";
import type { Conflict } from "./host.ts";
import { resolved } from "./remove-tree.ts";
import type { Run } from "./run.ts";

/** Reports a directory whose programs cannot run because its file system is mounted with `noexec`. */
export async function checkExecutable(path: string, place: string): Promise<Conflict | undefined> {
  const lines = (await readFile("/proc/self/mountinfo", "utf8")).split("\n").map((line) => line.split(" "));
  const at = `${await resolved(place)}/`;
  // Of several mounts at one place, the last one counts.
  const mounts = lines.filter(([, , , , point = ""]) => at.startsWith(point === "/" ? point : `${point}/`));
  const [, , , , point, options = ""] =
    mounts.toSorted((a, b) => (a[4] ?? "").length - (b[4] ?? "").length).at(-1) ?? [];
  if (!options.split(",").includes("noexec")) return undefined;
  return {
    message: `programs in ${path} cannot run: ${point} is mounted with noexec`,
    remedy: `Run 'mount -o remount,exec ${point}' and change /etc/fstab, or mount another file system at ${path}.`,
  };
}

/** Reports a file system on which containerd cannot mount images, by trying it below `place`. */
export async function checkOverlay(
  path: string,
  place: string,
  { run, signal }: { readonly run: Run; readonly signal: AbortSignal },
): Promise<Conflict | undefined> {
  const trial = await mkdtemp(join(place, ".k8sd-trial-"));
  try {
    const [lower, upper, work, merged] = ["lower", "upper", "work", "merged"].map((name) => join(trial, name));
    for (const directory of [lower, upper, work, merged]) await mkdir(directory ?? "");
    const options = `lowerdir=${lower},upperdir=${upper},workdir=${work}`;
    await run(["mount", "-t", "overlay", "-o", options, "overlay", merged ?? ""], { signal });
    await run(["umount", merged ?? ""], { signal });
    return undefined;
  } catch (error) {
    signal.throwIfAborted();
    return {
      message: `containerd cannot use the file system of ${path} for containers: ${errorText(error)}`,
      remedy: `Mount an ext4 or xfs disk at ${path}, or set plugins."io.containerd.cri.v1.images".snapshotter to "native" in extra-node-containerd-config, which needs more space.`,
    };
  } finally {
    await rm(trial, { recursive: true, force: true });
  }
}
