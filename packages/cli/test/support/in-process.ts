import { Readable } from "node:stream";
import { runCli } from "../../src/cli.ts";
import type { CliDeps } from "../../src/terminal/deps.ts";
import type { CliResult } from "./run-cli.ts";

/** Runs the CLI in this process, for commands that do not access the machine. */
export async function runInProcess(
  args: readonly string[],
  uid = 0,
  stdin: string | Buffer = "",
  root = "/nonexistent",
  env: Readonly<Record<string, string>> = {},
): Promise<CliResult> {
  let stdout = "";
  let stderr = "";
  const code = await runCli(args, {
    ...inProcessDeps(),
    env,
    root,
    uid: () => uid,
    stdin: () => Readable.from([Buffer.from(stdin)]),
    print: (text) => {
      stdout += text;
    },
    printError: (text) => {
      stderr += text;
    },
  });
  return { code, stdout, stderr };
}

/** A process without a machine, a terminal, input and output. */
export function inProcessDeps(): CliDeps {
  return {
    env: {},
    root: "/nonexistent",
    uid: () => 0,
    hostname: () => "node-a",
    stdin: () => Readable.from([]),
    print: () => {},
    printError: () => {},
    errorTerminal: () => undefined,
    terminal: () => undefined,
    onInterrupt: () => () => {},
    exit: (exitCode) => {
      throw new Error(`exit ${exitCode}`);
    },
    exec: () => {},
  };
}
