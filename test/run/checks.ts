import { join } from "node:path";
import { errorText } from "@k8sd/lib/app-error.ts";
import { execa } from "execa";
import { pythonTools } from "../tools/python.ts";
import { phase } from "./phase.ts";
import { noTests, type Result } from "./result.ts";
import { findScripts } from "./scripts.ts";

interface Check {
  readonly title: string;
  /** Returns the program and its arguments. */
  command(): Promise<readonly [string, ...string[]]>;
}

const fromNpm =
  (program: string, ...args: string[]): Check["command"] =>
  async () => [`node_modules/.bin/${program}`, ...args];

const fromPyPI =
  (program: string, args: () => Promise<readonly string[]>): Check["command"] =>
  async () => [join(await pythonTools("lint"), program), ...(await args())];

const python = (): Promise<readonly string[]> => findScripts("python");
const pythonSources = async (): Promise<readonly string[]> =>
  (await python()).filter((path) => !/(^|\/)tests?\//.test(path));

/** The checks of `npm run check` and `npm test`. */
const checks: readonly Check[] = [
  { title: "Format and lint", command: fromNpm("biome", "check", "--error-on-warnings", ".") },
  { title: "Types", command: fromNpm("tsc", "-b") },
  { title: "Unused files, exports and dependencies", command: fromNpm("knip") },
  { title: "Reference pages", command: fromNpm("node", "-C", "source", "scripts/docs/generate.ts", "--check") },
  {
    title: "Shell scripts",
    command: fromPyPI("shellcheck", async () => [
      "--external-sources",
      "--source-path=SCRIPTDIR",
      ...(await findScripts("shell")),
    ]),
  },
  { title: "Python lint", command: fromPyPI("ruff", async () => ["check", ...(await python())]) },
  { title: "Python format", command: fromPyPI("ruff", async () => ["format", "--diff", ...(await python())]) },
  {
    title: "Python types",
    command: fromPyPI("python", async () => [
      "-m",
      "mypy",
      "--strict",
      "--cache-dir=dist/mypy",
      ...(await pythonSources()),
    ]),
  },
];

const deadlineMs = 20 * 60_000;

/** Runs all checks in parallel, and prints the output of those that fail. */
export async function runChecks(): Promise<Result> {
  const failures = await Promise.all(
    checks.map((check) =>
      phase(check.title, () => runCheck(check)).then(
        () => [],
        (error: unknown) => [`${check.title}: ${errorText(error)}`],
      ),
    ),
  );
  return { ...noTests, failures: failures.flat() };
}

async function runCheck(check: Check): Promise<void> {
  const [program, ...args] = await check.command();
  const ended = await execa(program, args, { all: true, stdin: "ignore", reject: false, timeout: deadlineMs });
  if (!ended.failed) return;
  console.error(ended.all);
  throw new Error(ended.exitCode === undefined ? ended.shortMessage : "see the output above");
}
