import type { Command } from "commander";
import { type CommonOptions, openDaemonSession } from "../session/daemon-session.ts";
import { failing } from "../terminal/cli-error.ts";
import type { CliDeps } from "../terminal/deps.ts";
import { outputFlag, subcommand, timeoutFlag } from "../terminal/usage.ts";

export function operationsCommand(deps: CliDeps): Command {
  const command = subcommand("operations", "List what k8sd did on this node, and follow or cancel it", deps);
  outputFlag(command);
  timeoutFlag(command, "1m30s");
  command.addCommand(followCommand(deps));
  command.addCommand(cancelCommand(deps));
  return command.action(async (options: CommonOptions) => {
    const { client, signal, print } = await openDaemonSession(command, deps, options);
    const { operations } = await client
      .call("listOperations", { signal })
      .catch(failing("Could not list the operations."));
    const { operationsOutput } = await import("../format/operations.ts");
    await print(operationsOutput(operations));
  });
}

function followCommand(deps: CliDeps): Command {
  const command = subcommand("follow", "Show the steps of an operation until it ends", deps);
  command.argument("<id>", "ID of the operation, from 'k8s operations'");
  timeoutFlag(command, "1h");
  return command.action(async (id: string, options: CommonOptions) => {
    const { client, signal } = await openDaemonSession(command, deps, options);
    const { watchOperation } = await import("../session/follow-operation.ts");
    await watchOperation(client, { id, signal }, deps).catch(failing(`Operation ${id} did not succeed.`));
    deps.print(`Operation ${id} is done.\n`);
  });
}

function cancelCommand(deps: CliDeps): Command {
  const command = subcommand("cancel", "Cancel a running operation and undo its steps", deps);
  command.argument("<id>", "ID of the operation, from 'k8s operations'");
  timeoutFlag(command, "1m30s");
  return command.action(async (id: string, options: CommonOptions) => {
    const { client, signal } = await openDaemonSession(command, deps, options);
    await client.call("cancelOperation", { id, signal }).catch(failing(`Could not cancel operation ${id}.`));
    deps.print(`Cancelled operation ${id}. 'k8s operations follow ${id}' shows how its steps are undone.\n`);
  });
}
