import { rm } from "node:fs/promises";
import { join } from "node:path";
import { parseArgs } from "node:util";
import { ensureComponents } from "../../packaging/upstream/ensure-components.ts";
import { hostsUnavailable } from "../hosts/available.ts";
import { phase } from "../run/phase.ts";
import { add, conclude, noTests, orFailure, type Result } from "../run/result.ts";
import { type Staged, stage } from "../stage.ts";
import { createCluster } from "./cluster.ts";
import { type Suite, suites } from "./suites.ts";

/** Logs of failed tests, by suite. */
const logs = join(import.meta.dirname, "..", "..", "dist", "conformance");

/** `pnpm test:conformance [--suite NAME]… [FOCUS]` runs upstream test suites on two nodes. */
async function run(): Promise<Result> {
  const { values, positionals } = parseArgs({
    options: { suite: { type: "string", multiple: true, default: Object.keys(suites) } },
    allowPositionals: true,
  });
  const chosen = values.suite.map((name) => {
    const suite = suites[name];
    if (suite === undefined) throw new Error(`cannot run ${name}: the suites are ${Object.keys(suites).join(", ")}`);
    return { name, suite };
  });
  const missing = hostsUnavailable();
  if (missing !== undefined) throw new Error(`cannot run the tests: ${missing}`);
  const staged = await phase("Programs", () => stage({ kubernetes: true }));
  let total = noTests;
  for (const { name, suite } of chosen) {
    const result = await orFailure(runSuite(name, suite, staged, positionals[0]));
    console.log(`${name}: ${result.passed} passed, ${result.failures.length} failed`);
    total = add(total, result);
  }
  return total;
}

async function runSuite(name: string, suite: Suite, staged: Staged, focus: string | undefined): Promise<Result> {
  const components = await phase(`${name}: tests and images`, () =>
    ensureComponents({ testHosts: true, also: suite.programs, images: suite.images, report: console.error }),
  );
  const images = components.images.map(({ archive }) => archive);
  await using cluster = await phase(`${name}: two nodes`, () =>
    createCluster({ ...staged, images }, components.bin, suite),
  );
  await rm(join(logs, name), { recursive: true, force: true });
  const result = await phase(`${name}: tests`, () => suite.run(cluster, focus, join(logs, name)));
  if (result.failures.length > 0) cluster.markFailed();
  return result;
}

conclude(await orFailure(run()));
