import type { ListSnapshotsRequest } from "@k8sd/api-types";
import type { Command } from "commander";
import { type StoreFlags, storeFlags, storeOf } from "../input/store-flags.ts";
import { type CommonOptions, openDaemonSession, openSession, requireRoot } from "../session/daemon-session.ts";
import { CliError, failed, failing } from "../terminal/cli-error.ts";
import type { CliDeps } from "../terminal/deps.ts";
import { countFlag, outputFlag, subcommand, timeoutFlag } from "../terminal/usage.ts";
import { fetchCommand } from "./snapshot-fetch.ts";
import { restoreCommand } from "./snapshot-restore.ts";
import { scheduleCommand } from "./snapshot-schedule.ts";
import { storeCommand } from "./snapshot-store.ts";

export function snapshotCommand(deps: CliDeps): Command {
  const command = subcommand("snapshot", "Back up and restore the cluster", deps).usage("[command]");
  command.addCommand(keyCommand(deps));
  command.addCommand(saveCommand(deps));
  command.addCommand(listCommand(deps));
  command.addCommand(fetchCommand(deps));
  command.addCommand(scheduleCommand(deps));
  command.addCommand(storeCommand(deps));
  command.addCommand(restoreCommand(deps));
  return command;
}

interface KeyOptions extends CommonOptions {
  readonly out?: string;
  readonly replace?: boolean;
}

function keyCommand(deps: CliDeps): Command {
  const command = subcommand("key", "Create the key that decrypts the cluster's snapshots", deps)
    .option("--out <file>", "new file for the key")
    .option("--replace", "replace the existing key");
  timeoutFlag(command, "1m30s");
  return command.action(async ({ out, replace = false, ...options }: KeyOptions) => {
    requireRoot(deps);
    if (out === undefined) throw new CliError("Error: --out is required. It is the new file for the key.\n");
    const { client, signal } = await openSession(command, deps, options);
    const { open, rm } = await import("node:fs/promises");
    // Opened first, because the daemon returns a key only once.
    const file = await open(out, "wx", 0o600).catch((error: unknown) => {
      throw failed(`Could not write the key to ${out}.`, error);
    });
    try {
      const body = { replace };
      const { key, id } = await client.call("createSnapshotKey", { body, signal });
      const head = `# Decrypts the snapshots with the key ID ${id}. Keep this file outside of the cluster; it cannot be replaced.\n`;
      await file.writeFile(`${head}${key}\n`);
      await file.sync();
      deps.print(
        `The key ${id} is in ${out}. Keep this file outside of the cluster; snapshots cannot be restored without it.\n`,
      );
    } catch (error) {
      await rm(out, { force: true });
      throw failed("Could not create a key for snapshots.", error);
    } finally {
      await file.close();
    }
  });
}

interface SaveOptions extends CommonOptions {
  readonly directory?: string;
  readonly store?: boolean;
  readonly keep?: number;
}

function saveCommand(deps: CliDeps): Command {
  const command = subcommand("save", "Save a snapshot and test it", deps).option(
    "--directory <directory>",
    "directory for the snapshot (default: the node's snapshot directory)",
  );
  outputFlag(command).option("--store", "save to the cluster's store instead of a directory");
  countFlag(command, "--keep", "number of snapshots saved with --keep to keep there (default: all)");
  timeoutFlag(command, "15m");
  return command.action(async ({ directory, store = false, keep = 0, ...options }: SaveOptions) => {
    const { follow, print } = await openSession(command, deps, options, { operation: true });
    const order = { directory: await absolute(directory), store, keep };
    const saved = await follow("saveSnapshot", order).catch(failing("Failed to save a snapshot."));
    const { savedOutput } = await import("../format/snapshots.ts");
    await print(savedOutput(saved));
  });
}

interface ListOptions extends StoreFlags, CommonOptions {
  readonly directory?: string;
  readonly store?: boolean;
}

function listCommand(deps: CliDeps): Command {
  const command = subcommand("list", "List the snapshots in a directory or a store", deps).option(
    "--directory <directory>",
    "directory of the snapshots (default: the node's snapshot directory)",
  );
  outputFlag(command).option("--store", "list the cluster's store instead of a directory");
  storeFlags(command);
  timeoutFlag(command, "1m30s");
  return command.action(async (options: ListOptions) => {
    requireRoot(deps);
    const at = await storeOf(options, deps);
    const place = { directory: await absolute(options.directory), store: options.store ?? false };
    // A machine without a cluster lists the snapshots that it can restore.
    const { client, signal, print } = await openDaemonSession(command, deps, options);
    const body: ListSnapshotsRequest = { ...place, ...(at === undefined ? {} : { at }) };
    const found = await client.call("listSnapshots", { body, signal }).catch(failing("Could not list the snapshots."));
    const { snapshotsOutput } = await import("../format/snapshots.ts");
    await print(snapshotsOutput(found));
  });
}

/** Resolves the path here, because the daemon has another working directory. */
async function absolute(directory: string | undefined): Promise<string> {
  if (directory === undefined) return "";
  const { resolve } = await import("node:path");
  return resolve(directory);
}
