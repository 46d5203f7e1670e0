import { readFile } from "node:fs/promises";
import { ensureComponents } from "../../packaging/upstream/ensure-components.ts";
import { allImages, stage } from "../stage.ts";
import { runChecks } from "./checks.ts";
import { phase } from "./phase.ts";
import { slowestFiles } from "./report.ts";
import { add, conclude, noTests, orFailure, type Result } from "./result.ts";
import { slowSuffix, type Tier, tiers } from "./tiers.ts";
import { type Outcome, runVitest, type VitestRun } from "./vitest.ts";

const simLog = "dist/test-sim.log";

/** `npm test`: the checks and all tiers, without slow files, rarer fault cases and the machine tier. */
async function runGate(): Promise<Result> {
  const checked = await runChecks();
  if (checked.failures.length > 0) return checked;
  const env = { ...(await stagedEnvironment()), K8SD_FAULTS: "main" };
  // The first build of the shared cluster's images would exceed a test's timeout, and slow down the tests beside it.
  await phase("Images of the features", () =>
    ensureComponents({ testHosts: true, images: allImages, report: console.error }),
  );
  const run = (options: VitestRun) => runTests({ ...options, args: ["--exclude", `**/*${slowSuffix}`], env });
  const outcomes = [
    await run({ tiers: [tiers.unit] }),
    await run({ tiers: [tiers.integration] }),
    ...(await Promise.all([
      // One queue for both tiers, so that a worker idles only once at the end.
      run({ tiers: [tiers.scenario, tiers.faults] }),
      // The simulation has a virtual clock, so it can use the processor time in which test hosts wait.
      run({ tiers: [tiers.sim], log: simLog, lowPriority: true }),
    ])),
  ];
  console.log(await readFile(simLog, "utf8"));
  console.log(`${slowestFiles(outcomes.flatMap(({ files }) => files))}\n`);
  return outcomes.map(({ result }) => result).reduce(add, noTests);
}

/** `npm run check` */
async function runChecksAndUnitTests(): Promise<Result> {
  const checked = await runChecks();
  return checked.failures.length > 0 ? checked : runTier(tiers.unit, []);
}

/** `pnpm test:TIER [--seeds N] [ARGUMENT…]`: a whole tier. vitest gets the arguments. */
async function runTier(tier: Tier, given: readonly string[]): Promise<Result> {
  const at = given.indexOf("--seeds");
  const env = {
    ...(at < 0 ? {} : { K8SD_SEEDS: given[at + 1] ?? "" }),
    ...(tier.needsHosts ? await stagedEnvironment() : {}),
  };
  return (await runTests({ tiers: [tier], args: at < 0 ? given : given.toSpliced(at, 2), env })).result;
}

async function stagedEnvironment(): Promise<Readonly<Record<string, string>>> {
  return (await phase("Programs for the test hosts", () => stage({ kubernetes: true }))).env;
}

function runTests(run: VitestRun): Promise<Outcome> {
  return phase(`Tests: ${run.tiers.map(({ name }) => name).join(", ")}`, () => runVitest(run));
}

const [wanted, ...rest] = process.argv.slice(2);
const tier = Object.values(tiers).find(({ name }) => name === wanted);
if (wanted === undefined) conclude(await orFailure(runGate()));
else if (wanted === "check") conclude(await orFailure(runChecksAndUnitTests()));
else if (tier !== undefined) conclude(await orFailure(runTier(tier, rest)));
else {
  console.error(`cannot run ${wanted}: there is no such tier; choose one of ${Object.keys(tiers).join(", ")}`);
  process.exitCode = 2;
}
