import { add, noTests, type Result, startOf } from "./result.ts";

export interface FileReport {
  /** Relative to the repository. */
  readonly path: string;
  /** Includes imports and hooks. */
  readonly seconds: number;
  readonly passed: number;
  readonly skipped: readonly { readonly title: string; readonly reason?: string | undefined }[];
  /** Failed tests and hooks. The title is empty for an error at the top level of the file. */
  readonly failed: readonly { readonly title: string; readonly message: string }[];
}

/** What reporter.ts writes about a run of vitest. */
export interface Report {
  readonly files: readonly FileReport[];
  /** Errors that belong to no test, such as unhandled rejections. */
  readonly errors: readonly string[];
}

/** The environment variable with the path to which the report is written. */
export const reportVariable = "K8SD_REPORT";

/** In CI every test must run. A filter by test name is the exception, because vitest reports all other tests as skipped. */
export function forbidsSkips(environment: NodeJS.ProcessEnv, args: readonly string[]): boolean {
  return environment.CI === "true" && !args.some((arg) => /^(-t|--testNamePattern)(=|$)/.test(arg));
}

export function resultOf(report: Report, skipsFail: boolean): Result {
  const failures = report.errors.map((message) => `error outside of a test\n${startOf(message)}`);
  return report.files.map((file) => resultOfFile(file, skipsFail)).reduce(add, { ...noTests, failures });
}

function resultOfFile({ path, passed, skipped, failed }: FileReport, skipsFail: boolean): Result {
  const failure = (title: string, message: string): string =>
    `${title === "" ? path : `${path} > ${title}`}\n${startOf(message)}`;
  // After a failed hook, vitest skips the tests that depend on it. The hook is the failure to report.
  if (!skipsFail || failed.length > 0) {
    return { passed, skipped: skipped.length, failures: failed.map(({ title, message }) => failure(title, message)) };
  }
  const failures = skipped.map(({ title, reason = "its condition names the missing tool or privilege" }) =>
    failure(title, `skipped, but CI=true requires every test to run: ${reason}`),
  );
  return { passed, skipped: 0, failures };
}

export function slowestFiles(files: readonly FileReport[]): string {
  const slowest = files.toSorted((a, b) => b.seconds - a.seconds).slice(0, 10);
  return ["Slowest files:", ...slowest.map(({ path, seconds }) => `${seconds.toFixed(1).padStart(8)} s  ${path}`)].join(
    "\n",
  );
}
