import type { Command } from "commander";
import { type CommonOptions, openSession } from "../session/daemon-session.ts";
import { failing } from "../terminal/cli-error.ts";
import type { CliDeps } from "../terminal/deps.ts";
import { subcommand, timeoutFlag } from "../terminal/usage.ts";

export function stopCommand(deps: CliDeps): Command {
  const command = subcommand("stop", "Stop the Pods and services of this node", deps);
  timeoutFlag(command, "3m");
  return command.action(async (options: CommonOptions) => {
    const { follow } = await openSession(command, deps, options, { operation: true });
    const { warnings } = await follow("stopNode", {}).catch(failing("Failed to stop the node."));
    for (const warning of warnings) deps.printError(`Warning: ${warning}\n`);
    deps.print("Stopped. The node stays stopped until 'k8s start', also after a reboot.\n");
  });
}
