import type { Command } from "commander";
import type { CliDeps } from "../terminal/deps.ts";
import { subcommand } from "../terminal/usage.ts";

/** Called by scripts that stop the containers of this node. Runs the program k8sd, because the daemon may be stopped. */
export function shimPidsCommand(deps: CliDeps): Command {
  const command = subcommand("x-print-shim-pids", "Print the process ID of each container's shim", deps);
  return command.action(async () => {
    const { execProgram } = await import("../terminal/exec-program.ts");
    const { stateDir } = command.optsWithGlobals<{ stateDir?: string }>();
    execProgram(deps, "k8sd", ["x-print-shim-pids", ...(stateDir ? ["--state-dir", stateDir] : [])]);
  });
}
