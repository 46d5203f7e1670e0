import { uptime } from "node:os";
import { parseArgs } from "node:util";
import { AppError, errorReport } from "@k8sd/lib/app-error.ts";
import { createLogger } from "@k8sd/lib/log.ts";
import { createPaths, snapDirectories } from "../../../core/host/paths.ts";
import { createRun } from "../../../core/host/run.ts";
import { searchPath } from "../../../core/host/search-path.ts";
import { createFenceFiles } from "./files.ts";
import { runGuard } from "./guard.ts";
import { killPods } from "./kill-pods.ts";
import { createFencePromise } from "./promise.ts";
import { createWatchdog, findWatchdog } from "./watchdog.ts";

const stopPodsMs = 10_000;

/**
 * Runs the service `k8s-fence`.
 * @returns the exit code
 */
export async function runFence(argv: readonly string[], env: NodeJS.ProcessEnv): Promise<number> {
  const stop = new AbortController();
  for (const signal of ["SIGINT", "SIGTERM"] as const) process.on(signal, () => stop.abort());
  try {
    const options = { node: { type: "string" }, "containerd-base": { type: "string" } } as const;
    const { values } = parseArgs({ args: [...argv], options });
    if (values.node === undefined) throw new AppError("invalid", "cannot guard the node: --node is missing");
    const paths = createPaths({ root: "/", ...snapDirectories(env), containerdBase: values["containerd-base"] });
    const run = createRun({ PATH: searchPath(paths.snap, env.PATH) });
    const [files, log] = [createFenceFiles(paths), createLogger("info")];
    await runGuard(
      {
        files,
        promise: createFencePromise(values.node, { paths, files, log }),
        findWatchdog: (signal) => findWatchdog(run, signal),
        watchdog: createWatchdog,
        stopPods: () => killPods({ paths, run }, AbortSignal.timeout(stopPodsMs)),
        uptime: () => uptime() * 1_000,
        log,
      },
      stop.signal,
    );
    return 0;
  } catch (error) {
    process.stderr.write(`${errorReport(error)}\n`);
    return 1;
  }
}
