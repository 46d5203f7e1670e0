import type { Command } from "commander";
import { atLeastMinimum, requireRoot } from "../session/daemon-session.ts";
import type { CliDeps } from "../terminal/deps.ts";
import { subcommand, timeoutFlag } from "../terminal/usage.ts";

const parts = {
  containers: "Stop this node's containers and unmount their file systems",
  network: "Remove this node's routes, firewall rules and network interfaces",
  containerd: "Remove the directories of containerd",
  files: "Remove k8sd's files outside of its own directory",
} as const;

/** For the removal of the package. Runs the program k8sd, because the daemon may be stopped. */
export function cleanupCommand(deps: CliDeps): Command {
  const command = subcommand("x-cleanup", "Remove leftovers of this node", deps).usage("[command]");
  for (const [part, description] of Object.entries(parts)) command.addCommand(partCommand(part, description, deps));
  return command;
}

function partCommand(part: string, description: string, deps: CliDeps): Command {
  const command = subcommand(part, description, deps);
  timeoutFlag(command, "5m");
  return command.action(async ({ timeout }: { readonly timeout: number }) => {
    requireRoot(deps);
    const { execProgram } = await import("../terminal/exec-program.ts");
    const milliseconds = atLeastMinimum(timeout, deps.printError) / 1e6;
    const { stateDir } = command.optsWithGlobals<{ stateDir?: string }>();
    const where = stateDir ? ["--state-dir", stateDir] : [];
    execProgram(deps, "k8sd", ["x-cleanup", part, "--timeout-ms", String(milliseconds), ...where]);
  });
}
