import { errorText } from "@k8sd/lib/app-error.ts";

/** The result of a tier or of a whole run. */
export interface Result {
  readonly passed: number;
  readonly skipped: number;
  /** The failed tests, each with its file, its title and the start of its message. */
  readonly failures: readonly string[];
}

export const noTests: Result = { passed: 0, skipped: 0, failures: [] };

export function add(a: Result, b: Result): Result {
  return { passed: a.passed + b.passed, skipped: a.skipped + b.skipped, failures: [...a.failures, ...b.failures] };
}

/** Prints a result and sets this process's exit code. @param summary stands between the failures and the closing line */
export function conclude({ passed, skipped, failures }: Result, summary?: string): void {
  if (failures.length > 0) console.log(`\nFailed:\n${failures.join("\n")}\n`);
  if (summary !== undefined) console.log(`\n${summary}`);
  console.log(`${passed} passed, ${failures.length} failed, ${skipped} skipped`);
  process.exitCode = failures.length === 0 ? 0 : 1;
}

/** Runs the work of a command. An error counts as one failure. */
export function orFailure(work: Promise<Result>): Promise<Result> {
  return work.catch((error: unknown) => ({ ...noTests, failures: [errorText(error)] }));
}

/** The first lines of a message, indented. */
export function startOf(message: string): string {
  const lines = message.trim().split("\n").slice(0, 12);
  return lines.map((line) => `    ${line.slice(0, 400)}`).join("\n");
}
