import { reasonIn } from "@k8sd/lib/reason-in-log.ts";
import { etcd, etcdData } from "../../core/components/etcd.ts";
import { readMemberId } from "../../core/datastore/etcd/wal.ts";
import type { Paths } from "../../core/host/paths.ts";
import { readArgs } from "../../core/host/services/read-args.ts";
import type { ServiceManager } from "../../core/host/services/service-manager.ts";

export interface DataLossDeps {
  readonly paths: Pick<Paths, "args" | "etcd" | "snap" | "snapCommon">;
  readonly services: Pick<ServiceManager, "status" | "logs">;
  /** Milliseconds since the start of a process; undefined when it has ended. */
  readonly ageOf: (pid: number) => Promise<number | undefined>;
}

/** Says why this node's etcd cannot use its data; undefined when nothing shows that. */
export type FindDataLoss = (signal: AbortSignal) => Promise<string | undefined>;

/** etcd has read its data and heard from its leader by then. */
const settledMs = 30_000;
/** A crash may print the stacks of all goroutines. */
export const crashLogLines = 5_000;

export function createDataLossCheck({ paths, services, ageOf }: DataLossDeps): FindDataLoss {
  const data = etcdData(paths);
  /** Asking the service manager starts a process, so an idle node only checks that this one still runs. */
  let pid: number | undefined;

  async function isSettled(): Promise<boolean> {
    return pid !== undefined && ((await ageOf(pid)) ?? 0) >= settledMs;
  }

  return async (signal) => {
    const hasLog = (await readMemberId(data)) !== undefined;
    if (hasLog && (await isSettled())) return undefined;
    const args = await readArgs(paths, etcd.name);
    // A directory that the user chose is not ours to move.
    if (args.get("--data-dir") !== data || args.has("--wal-dir")) return undefined;
    if (!hasLog) return `etcd's data in ${data} is missing or unreadable`;
    ({ pid } = await services.status(etcd.name, signal));
    if (await isSettled()) return undefined;
    const crash = findDataCrash(await services.logs(etcd.name, crashLogLines, signal));
    return crash === undefined ? undefined : `etcd cannot start with its data in ${data} (${crash})`;
  };
}

const crashLine = /^(panic|fatal error): |"level":"fatal"|"server error".*permanently removed/;
const readyLine = /ready to serve client requests/;
/** Enough for the innermost frames of a stack. */
const stackLines = 14;
/** Packages that read the data, and errors about it. */
const ofData =
  /bbolt|raft\/v3\.|\/(wal|backend|mvcc)\.|walpb: |wal: |snap: |unexpected EOF|tocommit|failed to (open database|recover|open WAL|read WAL)|already been bootstrapped|permanently removed/;
/** New data would meet the same fault. */
const ofMachine =
  /no space left|disk quota|read-only file system|input\/output error|permission denied|too many open files|allocate memory|out of memory|already locked|downgrade/;

/**
 * Finds the reason when etcd's last two starts ended because of its data. A wrong argument, a port in use or a full disk must not
 * cost a member its data, so unknown reasons do not count.
 */
export function findDataCrash(log: readonly string[]): string | undefined {
  const crashes = log.flatMap((line, index) => (crashLine.test(line) ? [index] : [])).slice(-2);
  const [, last] = crashes;
  if (last === undefined || log.slice(last).some((line) => readyLine.test(line))) return undefined;
  const isOfData = (index: number): boolean => {
    const first = log[index] ?? "";
    if (first.startsWith("{")) return ofData.test(first) && !ofMachine.test(first);
    // etcd logs the error of a panic in the line before it.
    const text = log.slice(Math.max(0, index - 1), index + stackLines).join("\n");
    return ofData.test(text) && !ofMachine.test(text);
  };
  return crashes.every(isOfData) ? reasonIn([log[last] ?? ""]) : undefined;
}
