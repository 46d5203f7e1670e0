import type { SnapshotScheduleRequest } from "@k8sd/api-types";
import { parseDuration } from "@k8sd/lib/duration.ts";
import type { Command } from "commander";
import { type CommonOptions, openSession, requireRoot } from "../session/daemon-session.ts";
import { CliError, failing } from "../terminal/cli-error.ts";
import type { CliDeps } from "../terminal/deps.ts";
import { countFlag, outputFlag, subcommand, timeoutFlag } from "../terminal/usage.ts";

interface Options extends CommonOptions {
  readonly every?: string;
  readonly off?: boolean;
  readonly keep?: number;
  readonly directory?: string;
  readonly store?: boolean;
}

export function scheduleCommand(deps: CliDeps): Command {
  const command = subcommand("schedule", "Show or change the schedule for snapshots", deps)
    .option("--every <duration>", "time between two snapshots, for example 6h")
    .option("--off", "stop the schedule; existing snapshots stay")
    .option("--directory <directory>", "directory for the snapshots (default: the node's snapshot directory)")
    .option("--store", "save to the cluster's store instead of a directory");
  outputFlag(command);
  countFlag(command, "--keep", "number of scheduled snapshots to keep there (default: all)");
  timeoutFlag(command, "1m30s");
  return command.action(async (options: Options) => {
    requireRoot(deps);
    const change = await changeOf(options);
    const { client, signal, print } = await openSession(command, deps, options);
    if (change !== undefined) {
      await client
        .call("setSnapshotSchedule", { body: change, signal })
        .catch(failing("Could not change the schedule of snapshots."));
    }
    const status = await client
      .call("snapshotSchedule", { signal })
      .catch(failing("Could not read the schedule of snapshots."));
    const { scheduleOutput } = await import("../format/snapshot-schedule.ts");
    await print(scheduleOutput(status));
  });
}

/** Undefined when no flag changes the schedule. */
async function changeOf({
  every,
  off,
  keep,
  directory,
  store = false,
}: Options): Promise<SnapshotScheduleRequest | undefined> {
  if (off) {
    if (every !== undefined || keep !== undefined || directory !== undefined || store) {
      throw new CliError("Error: --off cannot be combined with other flags of the schedule.\n");
    }
    return { every: 0, keep: 0, directory: "", store: false };
  }
  if (every === undefined) {
    if (keep === undefined && directory === undefined && !store) return undefined;
    throw new CliError("Error: --every is required to change the schedule.\n");
  }
  const { resolve } = await import("node:path");
  const path = directory === undefined ? "" : resolve(directory);
  return { every: durationOf(every), keep: keep ?? 0, directory: path, store };
}

function durationOf(text: string): number {
  try {
    const duration = parseDuration(text);
    if (duration > 0) return duration;
  } catch {
    // Reported below.
  }
  throw new CliError(`Error: --every must be a duration such as 6h or 30m, not ${JSON.stringify(text)}.\n`);
}
