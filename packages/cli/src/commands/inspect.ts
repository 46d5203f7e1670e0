import type { Command } from "commander";
import { atLeastMinimum, requireRoot } from "../session/daemon-session.ts";
import type { CliDeps } from "../terminal/deps.ts";
import { countFlag, subcommand, timeoutFlag } from "../terminal/usage.ts";

interface Options {
  readonly allNamespaces?: boolean;
  readonly numSnapLogEntries: number;
  readonly coreDumpDir: string;
  readonly timeout: number;
}

/** Runs the program k8sd, because the daemon may be stopped. */
export function inspectCommand(deps: CliDeps): Command {
  const command = subcommand("inspect", "Collect this node's logs and settings for a bug report, without secrets", deps)
    .argument("[file]", "archive to write, defaults to inspection-report-TIME.tar.gz in the current directory")
    .option("--all-namespaces", "list the Pods and events of all namespaces, not only those of kube-system")
    .option("--core-dump-dir <directory>", "directory whose core dumps are listed", "/var/crash");
  countFlag(command, "--num-snap-log-entries", "lines of each service's log", 100_000);
  timeoutFlag(command, "180s");
  return command.action(async (file: string | undefined, options: Options) => {
    requireRoot(deps);
    const { execProgram } = await import("../terminal/exec-program.ts");
    const { stateDir } = command.optsWithGlobals<{ stateDir?: string }>();
    execProgram(deps, "k8sd", [
      "x-inspect",
      ...(file === undefined ? [] : [file]),
      ...(options.allNamespaces ? ["--all-namespaces"] : []),
      ...["--log-lines", String(options.numSnapLogEntries), "--core-dumps", options.coreDumpDir],
      ...["--timeout-ms", String(atLeastMinimum(options.timeout, deps.printError) / 1e6)],
      ...(stateDir ? ["--state-dir", stateDir] : []),
    ]);
  });
}
