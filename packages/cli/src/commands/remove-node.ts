import type { Command } from "commander";
import { removedOutput } from "../format/removal.ts";
import { type CommonOptions, openSession } from "../session/daemon-session.ts";
import { CliError, failing } from "../terminal/cli-error.ts";
import type { CliDeps } from "../terminal/deps.ts";
import { outputFlag, subcommand, timeoutFlag } from "../terminal/usage.ts";

interface Options extends CommonOptions {
  readonly force?: boolean;
}

export function removeNodeCommand(deps: CliDeps): Command {
  const command = subcommand("remove-node", "Remove a node from the cluster", deps)
    .argument("<node-name>", "name, ID or address of the node")
    .option("--force", "remove the node without draining it, even if etcd loses its quorum");
  outputFlag(command);
  timeoutFlag(command, "1m30s");
  return command.action(async (name: string, { force = false, ...options }: Options) => {
    if (name === "")
      throw new CliError("Error: The name, ID or address of a node is required; 'k8s status --nodes' shows them.\n");
    const { follow, print } = await openSession(command, deps, options, { operation: true });
    const quoted = JSON.stringify(name);
    deps.printError(`Removing ${quoted} from the Kubernetes cluster. This may take a few seconds, please wait.\n`);
    await follow("removeNode", { name, force }).catch(failing(`Failed to remove node ${quoted} from the cluster.`));
    await print(removedOutput(name));
  });
}
