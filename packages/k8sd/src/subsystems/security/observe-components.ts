import { stat } from "node:fs/promises";
import { join } from "node:path";
import type { Host } from "../../core/host/host.ts";
import { processStartedAt, readProcessFile } from "../../core/host/processes.ts";
import type { LocalNode } from "../../core/node/record.ts";
import { runningComponents } from "../../core/node/service-changes.ts";
import { readSettings, type Settings } from "./read-settings.ts";

/** A component that the node is meant to run. */
export interface Observed {
  readonly name: string;
  /** Undefined while it has no process. */
  readonly settings: Settings | undefined;
  /** Undefined without systemd. */
  readonly unitFile: string | undefined;
  /** Configuration files that were changed after its process had read them. */
  readonly newerFiles: readonly string[];
}

/** The kernel's start time of a process is not exact. */
const toleranceMs = 2_000;

/** Reads the settings of the node's components from their processes. */
export async function observeComponents(
  node: LocalNode,
  { services, paths }: Pick<Host, "services" | "paths">,
  now: number,
  signal: AbortSignal,
): Promise<readonly Observed[]> {
  const names = runningComponents(node).map(({ name }) => name);
  const statuses = await services.statuses(names, signal);
  return Promise.all(
    names.map(async (name, index) => {
      const unit = services.unitOf?.(name);
      const unitFile = unit === undefined ? undefined : join(paths.systemdUnits, unit);
      const process = await readProcess(statuses[index]?.pid, now);
      if (process === undefined) return { name, unitFile, settings: undefined, newerFiles: [] };
      const settings = await readSettings(name, process.argv, process.env);
      return { name, unitFile, settings, newerFiles: await changedAfter(settings.startFiles, process.startedAt) };
    }),
  );
}

async function readProcess(pid: number | undefined, now: number) {
  if (pid === undefined) return undefined;
  const [cmdline, environ, startedAt] = await Promise.all([
    readProcessFile(pid, "cmdline"),
    // Without CAP_SYS_PTRACE, some processes hide it.
    readProcessFile(pid, "environ").catch(() => ""),
    processStartedAt(pid, now),
  ]);
  const argv = cmdline.split("\0");
  // Until run-service has become the program, the process has none of its flags.
  const isStarting = cmdline === "" || argv[1]?.endsWith("/run-service");
  return isStarting || startedAt === undefined ? undefined : { argv, env: environ.split("\0"), startedAt };
}

async function changedAfter(files: readonly string[], at: number): Promise<readonly string[]> {
  const found = await Promise.all(files.map((file) => stat(file).catch(() => undefined)));
  return files.filter((_file, index) => (found[index]?.mtimeMs ?? Number.POSITIVE_INFINITY) > at + toleranceMs);
}
