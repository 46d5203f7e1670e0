import { mkdtemp, rm, stat } from "node:fs/promises";
import { tmpdir } from "node:os";
import { dirname, join, resolve } from "node:path";
import { parseArgs } from "node:util";
import { AppError, errorReport } from "@k8sd/lib/app-error.ts";
import { writeFileAtomic } from "@k8sd/lib/write-file.ts";
import type { Host } from "../../../core/host/host.ts";
import { createPaths, snapDirectories } from "../../../core/host/paths.ts";
import { createRun } from "../../../core/host/run.ts";
import { searchPath } from "../../../core/host/search-path.ts";
import { collectReport, type InspectOptions } from "./report.ts";

/** Time to write the archive after the collection. */
const archiveMs = 60_000;
const folder = "inspection-report";

/**
 * Runs `k8s inspect`, which works without a daemon.
 * @returns the exit code
 */
export async function runInspect(argv: readonly string[], env: NodeJS.ProcessEnv): Promise<number> {
  try {
    const { file, timeoutMs, stateDir, ...options } = parse(argv);
    const paths = createPaths({ root: "/", ...snapDirectories(env), state: stateDir });
    const run = createRun({ PATH: searchPath(paths.snap, env.PATH), LC_ALL: "C" });
    const megabytes = (await writeReport(file, { paths, run }, options, AbortSignal.timeout(timeoutMs))) / 1e6;
    process.stdout.write(
      `Wrote ${file} (${megabytes.toFixed(1)} MB).\n` +
        "It holds logs, settings and the state of this node; contents.txt in it lists every file.\n" +
        "Keys, tokens and passwords are left out. Names, addresses and the messages of the logs are not.\n",
    );
    return 0;
  } catch (error) {
    process.stderr.write(`Error: ${errorReport(error)}\n`);
    return 1;
  }
}

/** @returns the size of the archive in bytes */
export async function writeReport(
  file: string,
  host: Pick<Host, "paths" | "run">,
  options: InspectOptions,
  signal: AbortSignal,
): Promise<number> {
  if (
    !(await stat(dirname(file)).then(
      (found) => found.isDirectory(),
      () => false,
    ))
  ) {
    throw new AppError("invalid", `cannot write ${file}: its directory does not exist`, { remedy: "Create it first." });
  }
  const work = await mkdtemp(join(tmpdir(), "k8s-inspect-"));
  try {
    // tar keeps the mode of an existing file.
    await writeFileAtomic({ path: file, content: "", mode: 0o600 });
    for (const { name, text } of await collectReport(host, options, signal)) {
      await writeFileAtomic({ path: join(work, folder, name), content: text, mode: 0o600 });
    }
    await host.run(["tar", "-czf", file, "-C", work, folder], {
      signal: AbortSignal.timeout(archiveMs),
      timeoutMs: archiveMs,
    });
    return (await stat(file)).size;
  } finally {
    await rm(work, { recursive: true, force: true });
  }
}

function parse(argv: readonly string[]) {
  const { positionals, values } = parseArgs({
    args: [...argv],
    allowPositionals: true,
    options: {
      "all-namespaces": { type: "boolean", default: false },
      "log-lines": { type: "string", default: "100000" },
      "core-dumps": { type: "string", default: "/var/crash" },
      "timeout-ms": { type: "string", default: "180000" },
      "state-dir": { type: "string" },
    },
  });
  return {
    file: resolve(positionals[0] ?? `${folder}-${timeOfDay(new Date())}.tar.gz`),
    allNamespaces: values["all-namespaces"],
    logLines: Number(values["log-lines"]),
    coreDumps: values["core-dumps"],
    timeoutMs: Number(values["timeout-ms"]),
    stateDir: values["state-dir"],
  };
}

/** `20261220_143000` */
function timeOfDay(now: Date): string {
  return now.toISOString().slice(0, 19).replaceAll(/[-:]/g, "").replace("T", "_");
}
