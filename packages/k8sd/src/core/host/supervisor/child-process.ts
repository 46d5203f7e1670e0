import { type ChildProcess, spawn } from "node:child_process";
import { once } from "node:events";
import { mkdir, open, rm } from "node:fs/promises";
import { dirname } from "node:path";
import { AppError, errorCode, errorText, isKind } from "@k8sd/lib/app-error.ts";
import { readTextOrEmpty } from "@k8sd/lib/read-file.ts";
import { orAborted, poll } from "@k8sd/lib/wait.ts";
import { dropOwnOomProtection } from "../oom-score.ts";
import { parseProcessStat, processIds, readBootId, readProcessStat } from "../processes.ts";
import { resolveIdentity } from "../users.ts";
import type { Identity } from "./plan.ts";

/** How a process ended; unknown for one that was taken over from an earlier daemon. */
export type Exit = { readonly code: number } | { readonly signal: string } | "unknown";

/** A running process that leads its own process group: it outlives the daemon, and its children are killed with it. */
export interface Process {
  readonly pid: number;
  /** Resolves when the process itself has ended; rejects only when the signal is aborted. */
  exit(signal: AbortSignal): Promise<Exit>;
}

export interface SpawnOptions {
  readonly argv: readonly string[];
  readonly env: Readonly<Record<string, string | undefined>>;
  readonly identity: Identity;
  /** The program writes its output here directly, so that it does not depend on the daemon. */
  readonly logPath: string;
  /** Identifies the process for a later daemon. */
  readonly recordPath: string;
}

/**
 * The child writes its record before it becomes the program: whenever the daemon is killed, either the record exists or the
 * program never ran. The record is the boot ID and the child's line of /proc/PID/stat, whose start time distinguishes it from
 * a later process with the same PID.
 */
const recordAndBecome =
  'read -r boot </proc/sys/kernel/random/boot_id; read -r stat </proc/$$/stat; printf "%s\\n%s\\n" "$boot" "$stat" >&3; exec 3>&- "$@"';

/** Poll interval for a process that is not our child. */
const adoptedIntervalMs = 250;
/** Only a process that hangs in the kernel survives SIGKILL this long. */
const afterKillMs = 5_000;

export async function spawnProcess(options: SpawnOptions): Promise<Process> {
  const { uid, gid } = await resolveIdentity(options.identity);
  await mkdir(dirname(options.logPath), { recursive: true, mode: 0o700 });
  await mkdir(dirname(options.recordPath), { recursive: true, mode: 0o700 });
  const log = await open(options.logPath, "a", 0o600);
  try {
    const record = await open(options.recordPath, "w", 0o600);
    try {
      const child = spawn("/bin/sh", ["-c", `${dropOwnOomProtection}; ${recordAndBecome}`, "sh", ...options.argv], {
        cwd: options.identity.workingDir,
        env: options.env,
        detached: true,
        stdio: ["ignore", log.fd, log.fd, record.fd],
        ...(uid === undefined ? {} : { uid }),
        ...(gid === undefined ? {} : { gid }),
      });
      return await started(child, options);
    } finally {
      await record.close();
    }
  } finally {
    await log.close();
  }
}

async function started(child: ChildProcess, { argv }: SpawnOptions): Promise<Process> {
  const ended = new Promise<Exit>((resolve) => {
    child.once("exit", (code, signal) => resolve(code === null ? { signal: signal ?? "SIGKILL" } : { code }));
  });
  try {
    await once(child, "spawn");
  } catch (error) {
    throw new AppError("internal", `cannot run ${argv[0]}: ${errorText(error)}`, { cause: error });
  }
  // The daemon may exit while its services run.
  child.unref();
  const pid = child.pid;
  if (pid === undefined) throw new Error("the spawned process has no PID");
  return { pid, exit: (signal) => orAborted(ended, signal) };
}

/** The recorded process, if it still runs. */
export async function findProcess(recordPath: string): Promise<Process | undefined> {
  const [boot = "", recorded = ""] = (await readTextOrEmpty(recordPath)).split("\n");
  const wanted = parseProcessStat(recorded);
  if (wanted === undefined || boot !== (await readBootId())) return undefined;
  const alive = async (): Promise<boolean> => {
    const now = await readProcessStat(wanted.pid);
    return now !== undefined && now.startTime === wanted.startTime && now.state !== "Z";
  };
  if (!(await alive())) return undefined;
  return {
    pid: wanted.pid,
    async exit(signal) {
      return poll(async () => ((await alive()) ? undefined : ("unknown" as const)), {
        what: "see the process end",
        deadlineMs: 2 ** 31 - 1,
        intervalMs: adoptedIntervalMs,
        signal,
      });
    },
  };
}

/** Ends a process group with SIGTERM, and after the delay with SIGKILL; returns when none of its processes is left. */
export async function endProcess(pid: number, killDelayMs: number, signal: AbortSignal): Promise<void> {
  signalGroup(pid, "SIGTERM");
  const gone = (deadlineMs: number): Promise<true> =>
    poll(async () => ((await groupLives(pid)) ? undefined : true), {
      what: `see process ${pid} end`,
      deadlineMs,
      intervalMs: 25,
      signal,
      remedy: `Look at what it waits for in the kernel: 'cat /proc/${pid}/stack'.`,
    });
  try {
    await gone(killDelayMs);
  } catch (error) {
    if (!isKind(error, "timeout")) throw error;
    signalGroup(pid, "SIGKILL");
    await gone(afterKillMs);
  }
}

/** Kills the processes that a program left in its group; they would hold its ports. */
export async function endLeftovers(pid: number, signal: AbortSignal): Promise<void> {
  if (signalGroup(pid, "SIGKILL")) await endProcess(pid, 0, signal);
}

export async function forgetProcess(recordPath: string): Promise<void> {
  await rm(recordPath, { force: true });
}

/**
 * True while the group has a process that is not a zombie. Zombies do not count, because the init of a container may reap
 * them late or never.
 */
async function groupLives(pid: number): Promise<boolean> {
  if (!signalGroup(pid, 0)) return false;
  const stats = await Promise.all((await processIds()).map(readProcessStat));
  return stats.some((stat) => stat?.group === pid && stat.state !== "Z");
}

/** False when the group has no members. */
function signalGroup(pid: number, signal: NodeJS.Signals | 0): boolean {
  try {
    process.kill(-pid, signal);
    return true;
  } catch (error) {
    if (errorCode(error) === "ESRCH") return false;
    throw error;
  }
}
