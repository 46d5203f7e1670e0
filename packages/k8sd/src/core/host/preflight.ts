import { constants } from "node:fs";
import { access, readFile, readlink, stat, statfs } from "node:fs/promises";
import { dirname, join, relative } from "node:path";

import { AppError, errorCode, errorText, isMissingFile } from "@k8sd/lib/app-error.ts";
import { readTextOrEmpty } from "@k8sd/lib/read-file.ts";
import type { Conflict, Preflight } from "./host.ts";
import { checkExecutable, checkOverlay } from "./preflight-mounts.ts";
import { checkPorts } from "./preflight-ports.ts";
import { contentOf } from "./remove-tree.ts";
import type { Run } from "./run.ts";

export interface PreflightOptions {
  /** "/proc" on a real host. */
  readonly proc: string;
  /** Where control groups are mounted. */
  readonly cgroupMount: string;
  readonly cgroups: "v1" | "v2" | "hybrid";
}

export interface PreflightDeps {
  /** Effective user id of this process. */
  readonly uid: () => number;
  readonly now: () => number;
  readonly run: Run;
}

/** This version is newer, so a clock that shows an earlier time is wrong, often because the machine's battery is empty. */
const earliestTime = Date.UTC(2026);

/** kubelet starts no Pod without them. */
const neededControllers = ["cpu", "cpuset", "memory", "pids"];

export function createPreflight(options: PreflightOptions, deps: PreflightDeps): Preflight {
  return {
    ports: (needs, signal) => checkPorts(needs, options.proc, signal),
    emptyDirectories: (paths, signal, owned = () => false) =>
      checkAll(paths, (path) => checkEmpty(path, owned), signal),
    programs: (paths, signal) => checkAll(paths, checkProgram, signal),
    async containers({ plugins, images }, signal) {
      const conflicts = await Promise.all([
        checkExecutable(plugins, await nearestExisting(plugins)),
        images === undefined
          ? undefined
          : checkOverlay(images, await nearestExisting(images), { run: deps.run, signal }),
      ]);
      return conflicts.filter((conflict) => conflict !== undefined);
    },
    async system(needs, signal) {
      const conflicts = await Promise.all([
        checkRoot(deps.uid()),
        checkClock(deps.now()),
        checkControllers(options),
        ...needs.freeDisk.map(checkDisk),
        ...[...new Set(needs.directories)].map(checkWritable),
      ]);
      signal.throwIfAborted();
      return conflicts.filter((conflict) => conflict !== undefined);
    },
  };
}

async function checkAll(
  paths: readonly string[],
  check: (path: string) => Promise<Conflict | undefined>,
  signal: AbortSignal,
): Promise<readonly Conflict[]> {
  const conflicts = await Promise.all(paths.map(check));
  signal.throwIfAborted();
  return conflicts.filter((conflict) => conflict !== undefined);
}

async function checkEmpty(path: string, owned: (path: string) => boolean): Promise<Conflict | undefined> {
  const remedy = `Move ${path} to another place; k8s never deletes files that it did not create.`;
  try {
    const foreign = (await contentOf(path)).filter((name) => !owned(join(path, name)));
    if (foreign.length === 0) return undefined;
    const more = foreign.length > 3 ? ` and ${foreign.length - 3} more` : "";
    return { message: `the directory ${path} is not empty: it holds ${foreign.slice(0, 3).join(", ")}${more}`, remedy };
  } catch (error) {
    if (errorCode(error) === "ENOTDIR")
      return { message: `${path} is in the way: a directory is needed there`, remedy };
    return { message: `the directory ${path} cannot be read: ${errorText(error)}`, remedy: "Run as root." };
  }
}

async function checkProgram(path: string): Promise<Conflict | undefined> {
  const remedy = "Install the complete set of programs again.";
  try {
    const file = await stat(path);
    if (!file.isFile()) return { message: `the program ${path} is not a file`, remedy };
    if (file.size === 0) return { message: `the program ${path} is empty`, remedy };
    await access(path, constants.X_OK);
    return undefined;
  } catch (error) {
    if (isMissingFile(error)) return { message: `the program ${path} is missing`, remedy };
    return { message: `the program ${path} cannot be executed: ${errorText(error)}`, remedy };
  }
}

async function checkRoot(uid: number): Promise<Conflict | undefined> {
  if (uid === 0) return undefined;
  return { message: `the daemon runs as user ${uid}, not as root`, remedy: "Start it as root." };
}

async function checkClock(now: number): Promise<Conflict | undefined> {
  if (now >= earliestTime) return undefined;
  const message = `the clock of this machine shows ${new Date(now).toISOString()}, which is in the past`;
  return { message, remedy: "Set the clock, and let it follow a time server." };
}

async function checkDisk(need: { path: string; bytes: number }): Promise<Conflict | undefined> {
  const place = await nearestExisting(need.path);
  const free = await statfs(place);
  const bytes = free.bavail * free.bsize;
  if (bytes >= need.bytes) return undefined;
  return {
    message: `${need.path} has ${mebibytes(bytes)} MiB of free disk space, ${mebibytes(need.bytes)} MiB are needed`,
    remedy: "Free disk space there.",
  };
}

async function checkWritable(path: string): Promise<Conflict | undefined> {
  const place = await nearestExisting(path);
  // Other distributions of Kubernetes leave such links behind.
  const next = join(place, relative(place, path).split("/")[0] ?? "");
  const target = next === place ? undefined : await readlink(next).catch(() => undefined);
  if (target !== undefined) {
    return { message: `${next} is a link to ${target}, which does not exist`, remedy: `Remove it with 'rm ${next}'.` };
  }
  const isReadOnly = await access(place, constants.W_OK).then(
    () => false,
    (error: unknown) => errorCode(error) === "EROFS",
  );
  if (!isReadOnly) return undefined;
  return {
    message: `${path} is on a read-only file system`,
    remedy: `Mount a directory that can be written at ${place}.`,
  };
}

function mebibytes(bytes: number): number {
  return Math.floor(bytes / (1024 * 1024));
}

async function nearestExisting(path: string): Promise<string> {
  try {
    await stat(path);
    return path;
  } catch (error) {
    const parent = dirname(path);
    if (parent === path || !(isMissingFile(error) || errorCode(error) === "ENOTDIR")) throw error;
    return nearestExisting(parent);
  }
}

async function checkControllers(options: PreflightOptions): Promise<Conflict | undefined> {
  try {
    const present =
      options.cgroups === "v2" ? await controllersV2(options.cgroupMount) : await controllersV1(options.proc);
    const missing = neededControllers.filter((name) => !present.has(name));
    if (missing.length === 0) return undefined;
    return {
      message: `the kernel has no cgroup controller for ${missing.join(", ")}`,
      remedy: await controllersRemedy(missing, options.proc),
    };
  } catch (error) {
    return {
      message: `the cgroups cannot be read: ${errorText(error)}`,
      remedy: `Mount the cgroup file system at ${options.cgroupMount}.`,
    };
  }
}

async function controllersRemedy(missing: readonly string[], proc: string): Promise<string> {
  // The firmware adds cgroup_disable=memory by itself, so no file has anything to remove.
  if ((await readTextOrEmpty(join(proc, "device-tree/model"))).startsWith("Raspberry Pi")) {
    const words = missing.map((name) => `cgroup_enable=${name}`).join(" ");
    return `Append '${words}' to the line in /boot/firmware/cmdline.txt, and reboot.`;
  }
  return "Enable them: remove cgroup_disable= from the kernel command line, or delegate them to this container.";
}

async function controllersV2(mount: string): Promise<ReadonlySet<string>> {
  return new Set((await readFile(join(mount, "cgroup.controllers"), "utf8")).trim().split(" "));
}

/** Lines of /proc/cgroups: name, hierarchy, number of groups, enabled. */
async function controllersV1(proc: string): Promise<ReadonlySet<string>> {
  const lines = (await readFile(join(proc, "cgroups"), "utf8")).split("\n").map((line) => line.split("\t"));
  return new Set(lines.filter((fields) => fields[3] === "1").map((fields) => fields[0] ?? ""));
}

/** Combines all conflicts into one error. */
export function conflictsError(what: string, conflicts: readonly Conflict[]): AppError {
  const fields = [...new Set(conflicts.flatMap(({ field }) => field ?? []))];
  const remedies = [...new Set(conflicts.map(({ remedy }) => remedy))];
  return new AppError("conflict", `cannot ${what}: ${conflicts.map(({ message }) => message).join("; ")}`, {
    remedy: remedies.join(" "),
    details: { conflicts },
    // With several fields at fault, the conflicts name them.
    ...(fields.length === 1 && fields[0] !== undefined ? { field: fields[0] } : {}),
  });
}
