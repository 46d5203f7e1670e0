import type { MigrateRequest } from "@k8sd/api-types";
import type { Command } from "commander";
import { type CommonOptions, openSession, requireRoot } from "../session/daemon-session.ts";
import { CliError, failed, failing } from "../terminal/cli-error.ts";
import type { CliDeps } from "../terminal/deps.ts";
import { outputFlag, subcommand, timeoutFlag } from "../terminal/usage.ts";
import { rotateKeyCommand } from "./datastore-rotate-key.ts";

export function datastoreCommand(deps: CliDeps): Command {
  const command = subcommand("datastore", "Manage the cluster's datastore", deps).usage("[command]");
  command.addCommand(statusCommand(deps));
  command.addCommand(migrateCommand(deps));
  command.addCommand(rotateKeyCommand(deps));
  return command;
}

function statusCommand(deps: CliDeps): Command {
  const command = subcommand("status", "Show the engine, its state and its size", deps);
  outputFlag(command);
  timeoutFlag(command, "1m30s");
  return command.action(async (options: CommonOptions) => {
    const { client, signal, print } = await openSession(command, deps, options);
    const report = await client
      .call("datastoreStatus", { signal })
      .catch(failing("Could not read the state of the datastore."));
    const { datastoreOutput } = await import("../format/datastore.ts");
    await print(datastoreOutput(report));
  });
}

interface MigrateOptions extends CommonOptions {
  readonly to?: string;
  readonly file?: string;
}

function migrateCommand(deps: CliDeps): Command {
  const command = subcommand("migrate", "Move the cluster's data to another engine without stopping the cluster", deps)
    .option("--to <engine>", "the new engine: etcd, sqlite or external")
    .option(
      "--file <path>",
      "for --to external: YAML file with the datastore keys of a bootstrap configuration, - for stdin",
    );
  outputFlag(command);
  timeoutFlag(command, "15m");
  return command.action(async ({ to, file, ...options }: MigrateOptions) => {
    requireRoot(deps);
    if (to !== "etcd" && to !== "sqlite" && to !== "external") {
      throw new CliError("Error: --to must be etcd, sqlite or external.\n");
    }
    const given = await readDatastore(to, file, deps);
    const { follow, print } = await openSession(command, deps, options, { operation: true });
    const order = { ...given, to } as Omit<MigrateRequest, "timeout">;
    const result = await follow("migrateDatastore", order).catch(failing("Failed to migrate the datastore."));
    const { migratedOutput } = await import("../format/datastore.ts");
    await print(migratedOutput(result));
  });
}

async function readDatastore(to: string, file: string | undefined, deps: CliDeps) {
  if ((to === "external") !== (file !== undefined)) {
    throw new CliError(
      to === "external"
        ? "Error: --to external needs --file.\n"
        : "Error: --file can only be used with --to external.\n",
    );
  }
  if (file === undefined) return {};
  try {
    const [{ documents }, { readConfigFile }] = await Promise.all([
      import("@k8sd/k8sd/core/config/user-files.ts"),
      import("../input/config-file.ts"),
    ]);
    const { "datastore-type": _external, ...given } = (await readConfigFile(file, documents.datastore, deps)).value;
    return given;
  } catch (error) {
    throw failed(`Failed to read the datastore's configuration from ${JSON.stringify(file)}.`, error);
  }
}
