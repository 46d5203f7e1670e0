import type { FetchSnapshotRequest, Snapshot } from "@k8sd/api-types";
import type { Command } from "commander";
import { type StoreFlags, storeFlags, storeOf } from "../input/store-flags.ts";
import { type CommonOptions, type DaemonSession, openDaemonSession, requireRoot } from "../session/daemon-session.ts";
import { failing } from "../terminal/cli-error.ts";
import type { CliDeps } from "../terminal/deps.ts";
import { outputFlag, subcommand, timeoutFlag } from "../terminal/usage.ts";

interface Options extends StoreFlags, CommonOptions {
  readonly directory?: string;
}

export function fetchCommand(deps: CliDeps): Command {
  const command = storeFlags(
    subcommand("fetch", "Download a snapshot from the cluster's store or another store", deps)
      .argument("<name>", "name of the snapshot, from 'k8s snapshot list'")
      .option("--directory <directory>", "directory for the file (default: the node's snapshot directory)"),
  );
  outputFlag(command);
  timeoutFlag(command, "1h");
  return command.action(async (name: string, options: Options) => {
    requireRoot(deps);
    const at = await storeOf(options, deps);
    const { follow, print } = await openDaemonSession(command, deps, options, { operation: true });
    const { resolve } = await import("node:path");
    const directory = options.directory === undefined ? "" : resolve(options.directory);
    const fetched = await fetchSnapshot(follow, { name, directory, ...(at === undefined ? {} : { at }) });
    const { fetchedOutput } = await import("../format/snapshots.ts");
    await print(fetchedOutput(fetched));
  });
}

export function fetchSnapshot(
  follow: DaemonSession["follow"],
  order: Omit<FetchSnapshotRequest, "timeout">,
): Promise<Snapshot> {
  return follow("fetchSnapshot", order).catch(
    failing("Failed to download the snapshot. The next attempt continues the download."),
  );
}
