import { parseArgs } from "node:util";
import { AppError, errorReport } from "@k8sd/lib/app-error.ts";
import { shimsOf } from "../../core/host/containers.ts";
import { createPaths, snapDirectories } from "../../core/host/paths.ts";
import { createRun } from "../../core/host/run.ts";
import { searchPath } from "../../core/host/search-path.ts";
import { type CleanupPart, cleanUp, cleanupParts } from "./clean-up.ts";
import { readMade } from "./files-of-node.ts";

/**
 * Runs `k8s x-cleanup`, which works without a daemon.
 * @returns the exit code
 */
export async function runCleanup(argv: readonly string[], env: NodeJS.ProcessEnv): Promise<number> {
  try {
    const { part, timeoutMs, stateDir } = parse(argv);
    const paths = createPaths({ root: "/", ...snapDirectories(env), state: stateDir });
    const run = createRun({ PATH: searchPath(paths.snap, env.PATH) });
    await cleanUp(part, await readMade(paths), { run }, AbortSignal.timeout(timeoutMs));
    return 0;
  } catch (error) {
    process.stderr.write(`Error: ${errorReport(error)}\n`);
    return 1;
  }
}

/**
 * Runs `k8s x-print-shim-pids`, which works without a daemon.
 * @returns the exit code
 */
export async function runPrintShims(argv: readonly string[], env: NodeJS.ProcessEnv): Promise<number> {
  try {
    const { values } = parseArgs({ args: [...argv], options: { "state-dir": { type: "string" } } });
    const made = await readMade(createPaths({ root: "/", ...snapDirectories(env), state: values["state-dir"] }));
    const shims = made === undefined ? [] : await shimsOf(made.paths.containerd.socket);
    process.stdout.write(shims.map((pid) => `${pid}\n`).join(""));
    return 0;
  } catch (error) {
    process.stderr.write(`Error: ${errorReport(error)}\n`);
    return 1;
  }
}

function parse(argv: readonly string[]): { part: CleanupPart; timeoutMs: number; stateDir: string | undefined } {
  const { positionals, values } = parseArgs({
    args: [...argv],
    allowPositionals: true,
    options: { "timeout-ms": { type: "string", default: "300000" }, "state-dir": { type: "string" } },
  });
  const part = cleanupParts.find((each) => each === positionals[0]);
  if (part === undefined || positionals.length !== 1) {
    throw new AppError("invalid", `cannot clean up ${JSON.stringify(positionals.join(" "))}`, {
      remedy: `Use one of ${cleanupParts.join(", ")}.`,
    });
  }
  return { part, timeoutMs: Number(values["timeout-ms"]), stateDir: values["state-dir"] };
}
