import { type ChildProcess, spawn } from "node:child_process";
import { once } from "node:events";
import { mkdir, mkdtempDisposable, open, readFile } from "node:fs/promises";
import { tmpdir } from "node:os";
import { dirname, join } from "node:path";
import { type FileReport, forbidsSkips, type Report, reportVariable, resultOf } from "./report.ts";
import type { Result } from "./result.ts";
import type { Tier } from "./tiers.ts";

export interface VitestRun {
  readonly tiers: readonly Tier[];
  /** More arguments for vitest, such as parts of file names. */
  readonly args?: readonly string[];
  readonly env?: Readonly<Record<string, string>>;
  /** A file for the output. Default: this process's output. */
  readonly log?: string;
  readonly lowPriority?: boolean;
  /** Ends vitest and its workers. With a signal they have their own process group, which Ctrl-C does not reach. */
  readonly signal?: AbortSignal;
}

export interface Outcome {
  readonly result: Result;
  readonly files: readonly FileReport[];
}

export const vitest = "node_modules/.bin/vitest";
/** The time between SIGTERM and SIGKILL. */
const graceMs = 10_000;

/** Runs vitest. A run that fails without a failed test counts as one failure. */
export async function runVitest(run: VitestRun): Promise<Outcome> {
  await using directory = await mkdtempDisposable(join(tmpdir(), "k8sd-test-"));
  const reportFile = join(directory.path, "report.json");
  const problem = await execute(run, reportFile);
  const report = await readFile(reportFile, "utf8")
    .then((text) => JSON.parse(text) as Report)
    .catch(() => undefined);
  const files = report?.files ?? [];
  const result = resultOf({ files, errors: report?.errors ?? [] }, forbidsSkips(process.env, run.args ?? []));
  if (result.failures.length > 0 || (problem === undefined && report !== undefined)) return { result, files };
  const what = [...run.tiers.map(({ name }) => name), ...(run.args ?? [])].join(" ");
  const failures = [`${what}: vitest ${problem ?? "wrote no report"}; see its output`];
  return { result: { ...result, failures }, files };
}

/** @returns how vitest failed, or undefined after a success */
async function execute(run: VitestRun, reportFile: string): Promise<string | undefined> {
  const { tiers, log, signal } = run;
  const argv = [
    ...["-n", run.lowPriority === true ? "10" : "0", vitest, "run"],
    ...tiers.flatMap(({ name }) => ["--project", name]),
    // Prints each test when it ends, because a file with test hosts takes minutes.
    `--reporter=${tiers.some((tier) => tier.needsHosts) ? "verbose" : "default"}`,
    `--reporter=${join(import.meta.dirname, "reporter.ts")}`,
    ...(run.args ?? []),
  ];
  if (log !== undefined) await mkdir(dirname(log), { recursive: true });
  await using file = log === undefined ? undefined : await open(log, "w");
  if (signal?.aborted === true) return "was not started";
  const output = file?.fd ?? "inherit";
  const child = spawn("nice", argv, {
    stdio: ["ignore", output, output],
    env: { ...process.env, ...run.env, [reportVariable]: reportFile },
    detached: signal !== undefined,
  });
  using _group = signal === undefined ? endWithThisProcess(child) : endGroupOn(signal, child);
  const [code, endedBy] = await once(child, "exit");
  if (code === 0) return undefined;
  return endedBy === null ? `exited with code ${code}` : `was ended by ${endedBy}`;
}

/** SIGTERM, unlike Ctrl-C, reaches only this process. */
function endWithThisProcess(child: ChildProcess): Disposable {
  const forward = (): void => {
    child.kill();
    // Ends this process after the listeners for all children have run.
    process.kill(process.pid, "SIGTERM");
  };
  process.once("SIGTERM", forward);
  return { [Symbol.dispose]: () => process.off("SIGTERM", forward) };
}

/** Ends a process group when the signal aborts. Disposing kills what its leader has left behind. */
function endGroupOn(signal: AbortSignal, { pid }: ChildProcess): Disposable {
  const kill = (name: NodeJS.Signals): void => {
    try {
      if (pid !== undefined) process.kill(-pid, name);
    } catch {
      // All of its processes have exited.
    }
  };
  let timer: NodeJS.Timeout | undefined;
  const terminate = (): void => {
    kill("SIGTERM");
    timer = setTimeout(kill, graceMs, "SIGKILL");
  };
  signal.addEventListener("abort", terminate);
  return {
    [Symbol.dispose]() {
      signal.removeEventListener("abort", terminate);
      clearTimeout(timer);
      kill("SIGKILL");
    },
  };
}
