import type { MoveVolumesResponse } from "@k8sd/api-types";
import type { Command } from "commander";
import { type CommonOptions, openSession } from "../session/daemon-session.ts";
import { CliError, failing } from "../terminal/cli-error.ts";
import type { CliDeps } from "../terminal/deps.ts";
import { outputFlag, subcommand, timeoutFlag } from "../terminal/usage.ts";

/** In nanoseconds. */
const nodeMoveTimeout = 24 * 3_600e9;

export function volumesCommand(deps: CliDeps): Command {
  const command = subcommand("volumes", "List the volumes on the nodes' disks, and move them", deps);
  outputFlag(command);
  timeoutFlag(command, "1m30s");
  command.addCommand(moveCommand(deps));
  command.addCommand(removeCommand(deps));
  return command.action(async (options: CommonOptions) => {
    const { client, signal, print } = await openSession(command, deps, options);
    const found = await client.call("listVolumes", { signal }).catch(failing("Could not list the volumes."));
    await print((await import("../format/volumes.ts")).volumesOutput(found));
  });
}

function moveCommand(deps: CliDeps): Command {
  const command = subcommand("move", "Stop the Pods of a claim, and move its volume to another node", deps)
    .argument("<claim>", "NAMESPACE/NAME of the claim, from 'k8s volumes'")
    .option("--to <node>", "the new node; by default the one with the most free space");
  outputFlag(command);
  timeoutFlag(command, "24h");
  return command.action(async (claim: string, { to, ...options }: CommonOptions & { readonly to?: string }) => {
    const { follow, print } = await openSession(command, deps, options, { operation: true });
    const result = await follow("moveVolumes", { claim, to }).catch(failing("Failed to move the volume."));
    await print((await import("../format/volumes.ts")).movedOutput(result));
    refuseKept(result);
  });
}

function removeCommand(deps: CliDeps): Command {
  const command = subcommand("remove", "Delete data that 'k8s volumes' lists as unclaimed", deps)
    .argument("<node>", "its node")
    .argument("<path>", "its path");
  timeoutFlag(command, "1m30s");
  return command.action(async (node: string, path: string, options: CommonOptions) => {
    const { client, signal } = await openSession(command, deps, options);
    await client.call("removeVolume", { body: { node, path }, signal }).catch(failing("Could not delete the data."));
    deps.print(`${path} deleted on ${node}.\n`);
  });
}

/** Moves all volumes off a node. The command's timeout is for the removal that follows. */
export async function moveVolumesFrom(from: string, command: Command, deps: CliDeps): Promise<void> {
  const { follow } = await openSession(command, deps, { timeout: nodeMoveTimeout }, { operation: true });
  const { movedText } = await import("../format/volumes.ts");
  for (;;) {
    const result = await follow("moveVolumes", { from }).catch(failing("Failed to move the volumes. The node stays."));
    if (result.moved.length === 0) return;
    deps.printError(`${movedText(result)}\n`);
    refuseKept(result);
  }
}

function refuseKept({ kept }: MoveVolumesResponse): void {
  if (kept !== undefined) throw new CliError(`Error: The source stays until a Pod is ready on the copy: ${kept}\n`);
}
