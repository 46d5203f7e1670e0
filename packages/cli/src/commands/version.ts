import type { Command } from "commander";
import type { CliDeps } from "../terminal/deps.ts";
import { subcommand } from "../terminal/usage.ts";

/** Runs the program k8sd, because the daemon may be stopped. */
export function versionCommand(deps: CliDeps): Command {
  return subcommand("version", "Print the versions of the installed programs", deps).action(async () => {
    const { execProgram } = await import("../terminal/exec-program.ts");
    execProgram(deps, "k8sd", ["x-version"]);
  });
}
