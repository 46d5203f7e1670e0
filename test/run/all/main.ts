import { constants } from "node:os";
import { relative } from "node:path";
import { errorText } from "@k8sd/lib/app-error.ts";
import { execa } from "execa";
import { hostsUnavailable } from "../../hosts/available.ts";
import { sweep } from "../../hosts/host.ts";
import { stage } from "../../stage.ts";
import { phase } from "../phase.ts";
import { add, conclude, noTests, orFailure, type Result } from "../result.ts";
import { type TierName, tiers } from "../tiers.ts";
import { runVitest, vitest } from "../vitest.ts";
import { type Options, parseOptions, usage } from "./options.ts";
import { type Plan, planRun, selectFiles, subsystemOf, type TestFile } from "./plan.ts";
import { logOf, readRecords, writeRecord } from "./records.ts";
import { sourceState } from "./source-state.ts";
import { type Finished, subsystemTable, verdictOf } from "./table.ts";

interface Run {
  readonly files: readonly TestFile[];
  readonly state: string | undefined;
  /** By path. Grows while the files run. */
  readonly finished: Map<string, Finished>;
  readonly signal: AbortSignal;
}

/** Tests have their own timeouts. This one ends a vitest that hangs, so that the other files still run. */
const fileDeadlineHours = 4;

/** `npm run test:all` */
async function main(options: Options): Promise<void> {
  const files = selectFiles(await listFiles(), options.subsystems, options.shard);
  const state = await sourceState();
  const records = await readRecords(files.map(({ path }) => path));
  const plan = planRun(files, records, options.fresh ? undefined : state);
  if (options.list) {
    for (const { path } of [...plan.parallel, ...plan.alone]) console.log(`${subsystemOf(path).padEnd(14)} ${path}`);
    return;
  }
  const run: Run = { files, state, finished: new Map(), signal: stopSignal() };
  for (const [path, { seconds, passed }] of records) {
    if (options.fresh) await writeRecord(path, { seconds, passed });
    if (plan.done.some((file) => file.path === path))
      run.finished.set(path, { seconds, result: { ...noTests, passed } });
  }
  console.log(`${files.length} files, of which ${plan.done.length} have already passed`);
  if (state === undefined) console.log("Git cannot identify the source tree, so this run cannot be resumed");

  const own = await orFailure(runPlan(plan, options.jobs, run));
  const result = [...run.finished.values()].map((file) => file.result).reduce(add, own);
  const table = subsystemTable(files, run.finished);
  const stopped = run.signal.aborted ? `\nStopped by ${run.signal.reason}. Run it again to continue.\n` : "";
  conclude(result, `${table}\n${stopped}`);
  if (run.signal.aborted) process.exitCode = 128 + constants.signals[run.signal.reason as NodeJS.Signals];
}

async function listFiles(): Promise<readonly TestFile[]> {
  const { stdout } = await execa(vitest, ["list", "--filesOnly", "--json"], { timeout: 300_000 });
  const listed: readonly { readonly file: string; readonly projectName: TierName }[] = JSON.parse(stdout);
  return listed.map(({ file, projectName }) => ({ path: relative(process.cwd(), file), tier: projectName }));
}

/** Aborts with the name of the first signal. Later ones are ignored, because npm forwards Ctrl-C a second time. */
function stopSignal(): AbortSignal {
  const controller = new AbortController();
  for (const name of ["SIGINT", "SIGTERM", "SIGHUP"]) process.on(name, () => controller.abort(name));
  return controller.signal;
}

/** @returns failures that belong to no file */
async function runPlan({ parallel, alone }: Plan, jobs: number, run: Run): Promise<Result> {
  if (parallel.length + alone.length === 0) return noTests;
  const { signal } = run;
  try {
    const staged = await phase("Programs for the test hosts", () => stage({ kubernetes: true, signal }));
    const env = { ...staged.env, K8SD_FAULTS: "all" };
    await runQueue(parallel, jobs, env, run);
    await runQueue(alone, 1, env, run);
  } catch (error) {
    if (!signal.aborted) throw error;
  }
  // An interrupted test cannot remove its hosts.
  if (hostsUnavailable() === undefined) await sweep();
  return noTests;
}

async function runQueue(
  files: readonly TestFile[],
  jobs: number,
  env: Record<string, string>,
  run: Run,
): Promise<void> {
  const queue = [...files];
  const work = async (): Promise<void> => {
    for (let file = queue.shift(); file !== undefined && !run.signal.aborted; file = queue.shift()) {
      await runFile(file, env, run);
    }
  };
  await Promise.all(Array.from({ length: jobs }, work));
}

async function runFile({ path, tier }: TestFile, env: Record<string, string>, run: Run): Promise<void> {
  console.log(`started  ${path}`);
  const start = performance.now();
  const log = logOf(path);
  const deadline = AbortSignal.timeout(fileDeadlineHours * 3_600_000);
  const signal = AbortSignal.any([run.signal, deadline]);
  const running = runVitest({ tiers: [tiers[tier]], args: [path], env, log, signal });
  const result = await orFailure(running.then((outcome) => outcome.result));
  if (run.signal.aborted) return;

  const seconds = (performance.now() - start) / 1000;
  const failures = deadline.aborted ? [`${path}: did not end within ${fileDeadlineHours} hours`] : result.failures;
  const finished = { seconds, result: { ...result, failures: failures.map((text) => `${text}\n    log: ${log}`) } };
  run.finished.set(path, finished);
  const verdict = verdictOf(finished);
  const progress = `${run.finished.size}/${run.files.length}`;
  console.log(
    `${verdict.padEnd(8)} ${path} (${seconds.toFixed(0)} s, ${progress})${verdict === "passed" ? "" : `: see ${log}`}`,
  );

  // After an edit, the file has run with a mixture of two states.
  const isUnchanged = (await sourceState()) === run.state;
  if (!isUnchanged && !run.signal.aborted)
    console.log(`The source tree has changed, so ${path} will run again next time`);
  const passedIn = verdict === "passed" && isUnchanged ? run.state : undefined;
  await writeRecord(path, { seconds, passed: result.passed, passedIn }).catch((error: unknown) =>
    console.error(`cannot remember the result of ${path}: ${errorText(error)}`),
  );
}

// A closed pipe or terminal must not end this process before it has stopped its tests.
for (const stream of [process.stdout, process.stderr]) stream.on("error", () => undefined);

try {
  const options = parseOptions(process.argv.slice(2));
  if (options.help) console.log(usage);
  else await main(options);
} catch (error) {
  console.error(`${errorText(error)}\nSee 'npm run test:all -- --help'.`);
  process.exitCode = 2;
}
