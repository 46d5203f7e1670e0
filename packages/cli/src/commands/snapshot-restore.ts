import type { RestorePlanRequest } from "@k8sd/api-types";
import type { Command } from "commander";
import { type StoreFlags, storeFlags, storeOf } from "../input/store-flags.ts";
import { type CommonOptions, findLocalNode, openDaemonSession, requireRoot } from "../session/daemon-session.ts";
import { CliError, failed, failing } from "../terminal/cli-error.ts";
import type { CliDeps } from "../terminal/deps.ts";
import { outputFlag, subcommand, timeoutFlag } from "../terminal/usage.ts";

interface Options extends StoreFlags, CommonOptions {
  readonly store?: boolean;
  readonly keyFile?: string;
  readonly engine?: string;
  readonly name?: string;
  readonly address?: string;
  readonly yes?: boolean;
  readonly force?: boolean;
}

export function restoreCommand(deps: CliDeps): Command {
  const command = subcommand("restore", "Restore the cluster from a snapshot", deps)
    .argument("<file>", "path of the snapshot, or with --store or --url its name")
    .option(
      "--key-file <file>",
      "key file from 'k8s snapshot key', - for stdin (default: local.key beside the snapshot)",
    )
    .option("--engine <engine>", "on a machine without a cluster: sqlite or etcd (default: the snapshot's)")
    .option("--name <name>", "on a machine without a cluster: node name, defaults to hostname")
    .option("--address <address>", "on a machine without a cluster: node address, or CIDR to find it in")
    .option("--yes", "do not ask for confirmation")
    .option("--force", "restore even if other control planes answer or keys of Secrets are missing")
    .option("--store", "download the snapshot from the cluster's store first");
  outputFlag(command);
  storeFlags(command);
  timeoutFlag(command, "15m");
  return command.action(async (file: string, options: Options) => {
    requireRoot(deps);
    const { yes = false, force = false } = options;
    const request = await requestOf(file, options, deps);
    const at = await storeOf(options, deps);
    const { client, signal, follow, print } = await openDaemonSession(command, deps, options, { operation: true });
    const member = (await findLocalNode(client, signal)) !== undefined;
    if (member && [options.engine, options.name, options.address].some((value) => value !== undefined)) {
      throw new CliError("Error: --engine, --name and --address can only be used on a machine without a cluster.\n");
    }
    const fail = failing("Failed to restore the snapshot.");
    const { resolve } = await import("node:path");
    const { fetchSnapshot } = await import("./snapshot-fetch.ts");
    const stored = options.store === true || at !== undefined;
    const from = { name: file, directory: "", ...(at === undefined ? {} : { at }) };
    const path = stored ? (await fetchSnapshot(follow, from)).path : resolve(file);
    const body = { ...request, path, name: member ? "" : options.name || deps.hostname() };
    const plan = await client.call("planRestore", { body, signal }).catch(fail);
    const { restorePlanText, restoredOutput } = await import("../format/restore.ts");
    deps.printError(restorePlanText(plan));
    const { approve } = await import("../terminal/confirm-plan.ts");
    await approve(plan, { yes, force }, deps);
    const result = await follow("restoreSnapshot", { ...body, force }).catch(fail);
    await print(restoredOutput(result, plan));
  });
}

/** Finds the key with which the default schedule has encrypted the snapshot. */
async function localKeyOf(file: string): Promise<string | undefined> {
  const [{ dirname, join }, { exists }] = await Promise.all([import("node:path"), import("@k8sd/lib/read-file.ts")]);
  const path = join(dirname(file), "local.key");
  return (await exists(path)) ? path : undefined;
}

async function requestOf(
  file: string,
  options: Options,
  deps: CliDeps,
): Promise<Omit<RestorePlanRequest, "name" | "path">> {
  const { keyFile = await localKeyOf(file), engine = "", address = "", credentials } = options;
  if (keyFile === undefined)
    throw new CliError("Error: --key-file is required. It is the file that 'k8s snapshot key' created.\n");
  if (keyFile === "-" && credentials === "-") {
    throw new CliError("Error: only one of --key-file and --credentials can come from stdin.\n");
  }
  if (engine === "external") {
    throw new CliError(
      "Error: cannot restore into an external datastore. Restore into sqlite or etcd, then run 'k8s datastore migrate --to external --file FILE'.\n",
    );
  }
  if (engine !== "" && engine !== "sqlite" && engine !== "etcd") {
    throw new CliError("Error: --engine must be sqlite or etcd.\n");
  }
  const { readText } = await import("../input/read-text.ts");
  const key = await readText(keyFile, deps).catch((error: unknown) => {
    throw failed(`Could not read the key from ${keyFile}.`, error);
  });
  return { key, engine, address };
}
