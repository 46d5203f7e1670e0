import type { Command } from "commander";
import { atLeastMinimum, requireRoot } from "../session/daemon-session.ts";
import { CliError } from "../terminal/cli-error.ts";
import type { CliDeps } from "../terminal/deps.ts";
import { subcommand, timeoutFlag } from "../terminal/usage.ts";

/** Runs the program k8sd, because the daemon may not be installed yet. */
export function installCommand(deps: CliDeps): Command {
  const command = subcommand("install", "Check whether this machine can be a node", deps).option(
    "--check",
    "look at ports, directories, disks, cgroups and addresses, and change nothing",
  );
  timeoutFlag(command, "60s");
  return command.action(async ({ check = false, timeout }: { readonly check?: boolean; readonly timeout: number }) => {
    if (!check) {
      throw new CliError(
        "Error: k8s is installed. Add --check to look at this machine. To upgrade, use the new package.\n",
      );
    }
    requireRoot(deps);
    const { execProgram } = await import("../terminal/exec-program.ts");
    const milliseconds = atLeastMinimum(timeout, deps.printError) / 1e6;
    execProgram(deps, "k8sd", ["x-check", "--timeout-ms", String(milliseconds)]);
  });
}
