import { mkdir, writeFile } from "node:fs/promises";
import { join, relative } from "node:path";
import { type Result, startOf } from "../run/result.ts";

/** The fields of ginkgo's JSON report that are used here. */
interface Suite {
  readonly SpecReports: readonly Spec[];
  readonly SpecialSuiteFailureReasons?: readonly string[] | null;
}

interface Spec {
  readonly ContainerHierarchyTexts: readonly string[] | null;
  /** It for a test. Others prepare the suite or clean up. */
  readonly LeafNodeType: string;
  readonly LeafNodeText: string;
  readonly State: string;
  /** Also for a test that found that it cannot run here. */
  readonly Failure?: { readonly Message: string; readonly ForwardedPanic?: string };
  readonly CapturedGinkgoWriterOutput?: string;
}

/** Counts the tests of ginkgo's report, prints why tests were skipped, and writes a log for each failed one. */
export async function readReport(text: string, logs: string): Promise<Result> {
  const suites: readonly Suite[] = JSON.parse(text);
  const specs = suites.flatMap((suite) => suite.SpecReports);
  // Ginkgo also reports the tests that were not chosen, as skipped without a message.
  const skipped = specs.filter((spec) => spec.State === "skipped" && spec.Failure !== undefined);
  for (const spec of skipped) console.log(`skipped: ${nameOf(spec)}: ${spec.Failure?.Message}`);
  const failed = specs.filter(({ State }) => !["passed", "skipped", "pending"].includes(State));
  const failures = await Promise.all(failed.map((spec) => describe(spec, logs)));
  const passed = specs.filter((spec) => spec.LeafNodeType === "It" && spec.State === "passed").length;
  const reasons = suites.flatMap((suite) => suite.SpecialSuiteFailureReasons ?? []);
  return { passed, skipped: skipped.length, failures: [...failures, ...reasons] };
}

function nameOf(spec: Spec): string {
  return [...(spec.ContainerHierarchyTexts ?? []), spec.LeafNodeText || spec.LeafNodeType].join(" ");
}

async function describe(spec: Spec, logs: string): Promise<string> {
  const name = nameOf(spec);
  const message = spec.Failure?.ForwardedPanic || spec.Failure?.Message || spec.State;
  const log = join(logs, `${(name.match(/\w+/g) ?? []).join("-").slice(0, 150)}.log`);
  await mkdir(logs, { recursive: true });
  await writeFile(log, `${name}\n\n${message}\n\n${spec.CapturedGinkgoWriterOutput ?? ""}`);
  return `${name}\n${startOf(message)}\n    log: ${relative(process.cwd(), log)}`;
}
