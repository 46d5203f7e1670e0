import { readFileSync } from "node:fs";
import { readdir, readFile } from "node:fs/promises";
import { errorCode, isMissingFile } from "@k8sd/lib/app-error.ts";

export interface ProcessStat {
  readonly pid: number;
  /** One letter; "Z" is a zombie. */
  readonly state: string;
  readonly parent: number;
  readonly group: number;
  /** In clock ticks since boot; with the PID it identifies a process. */
  readonly startTime: string;
}

/** The kernel's USER_HZ, 100 on every architecture that Linux runs on today. */
const ticksPerSecond = 100;

/** Changes with each start of the machine. */
export async function readBootId(): Promise<string> {
  return (await readFile("/proc/sys/kernel/random/boot_id", "utf8")).trim();
}

export async function processIds(proc = "/proc"): Promise<readonly number[]> {
  return (await readdir(proc)).filter((name) => /^\d+$/.test(name)).map(Number);
}

/** A file of a process below /proc; "" when the process has ended. */
export async function readProcessFile(pid: number, file: string): Promise<string> {
  try {
    return await readFile(`/proc/${pid}/${file}`, "utf8");
  } catch (error) {
    if (isMissingFile(error) || errorCode(error) === "ESRCH") return "";
    throw error;
  }
}

/** Does nothing when the process has ended. */
export function killProcess(pid: number): void {
  try {
    process.kill(pid, "SIGKILL");
  } catch (error) {
    if (errorCode(error) !== "ESRCH") throw error;
  }
}

/** Undefined when the process has ended. */
export async function readProcessStat(pid: number): Promise<ProcessStat | undefined> {
  return parseProcessStat(await readProcessFile(pid, "stat"));
}

export function isStillRunning({ pid, startTime }: ProcessStat): boolean {
  try {
    const now = parseProcessStat(readFileSync(`/proc/${pid}/stat`, "utf8"));
    return now?.startTime === startTime && now.state !== "Z";
  } catch {
    return false;
  }
}

/** A line of /proc/PID/stat, see proc(5). The second field is the command in parentheses, which may contain anything. */
export function parseProcessStat(line: string): ProcessStat | undefined {
  const pid = Number.parseInt(line, 10);
  const fields = line.slice(line.lastIndexOf(")") + 2).split(" ");
  const [state, startTime] = [fields[0], fields[19]];
  if (Number.isNaN(pid) || state === undefined || startTime === undefined) return undefined;
  return { pid, state, parent: Number(fields[1]), group: Number(fields[2]), startTime };
}

/** When the machine started, in milliseconds since the Unix epoch. */
export async function bootedAt(now: number): Promise<number> {
  return now - Number.parseFloat(await readFile("/proc/uptime", "utf8")) * 1000;
}

/** When a process started, in milliseconds since the Unix epoch; undefined when it has ended. */
export async function processStartedAt(pid: number, now: number): Promise<number | undefined> {
  const [stat, boot] = await Promise.all([readProcessStat(pid), bootedAt(now)]);
  if (stat === undefined) return undefined;
  return boot + (Number(stat.startTime) / ticksPerSecond) * 1000;
}
