import type { Command } from "commander";
import { type CommonOptions, openSession } from "../session/daemon-session.ts";
import { failing } from "../terminal/cli-error.ts";
import type { CliDeps } from "../terminal/deps.ts";
import { subcommand, timeoutFlag } from "../terminal/usage.ts";

export function startCommand(deps: CliDeps): Command {
  const command = subcommand("start", "Start this node after 'k8s stop'", deps);
  timeoutFlag(command, "3m");
  return command.action(async (options: CommonOptions) => {
    const { follow } = await openSession(command, deps, options, { operation: true });
    const { warnings } = await follow("startNode", {}).catch(failing("Failed to start the node."));
    for (const warning of warnings) deps.printError(`Warning: ${warning}\n`);
    deps.print("Started. To wait until the node is ready, run 'k8s status --wait-ready'.\n");
  });
}
