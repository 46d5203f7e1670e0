import type { Command } from "commander";
import { leftOutput } from "../format/removal.ts";
import { type CommonOptions, openSession } from "../session/daemon-session.ts";
import { failing } from "../terminal/cli-error.ts";
import type { CliDeps } from "../terminal/deps.ts";
import { outputFlag, subcommand, timeoutFlag } from "../terminal/usage.ts";

interface Options extends CommonOptions {
  readonly force?: boolean;
}

export function leaveCommand(deps: CliDeps): Command {
  const command = subcommand("leave", "Remove this node from its cluster and clean it up", deps).option(
    "--force",
    "leave even if no control plane agrees, for example when the cluster is gone",
  );
  outputFlag(command);
  timeoutFlag(command, "3m");
  return command.action(async ({ force = false, ...options }: Options) => {
    const { node, follow, print } = await openSession(command, deps, options, { operation: true });
    const name = node.status.name ?? deps.hostname();
    deps.printError("Leaving the cluster. This may take a few seconds, please wait.\n");
    const { left } = await follow("leave", { force }).catch(failing("Failed to leave the cluster."));
    await print(leftOutput(name, left));
  });
}
