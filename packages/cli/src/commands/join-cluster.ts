import type { Command } from "commander";
import { joinOutput } from "../format/join-result.ts";
import { type CommonOptions, openDaemonSession, refuseMember } from "../session/daemon-session.ts";
import { CliError, failed, messageOf } from "../terminal/cli-error.ts";
import type { CliDeps } from "../terminal/deps.ts";
import { outputFlag, subcommand, timeoutFlag } from "../terminal/usage.ts";

interface Options extends CommonOptions {
  readonly file?: string;
  readonly name?: string;
  readonly address?: string;
  readonly publicAddress?: string;
  readonly behindNat?: boolean;
  readonly containerdBaseDir?: string;
}

export function joinClusterCommand(deps: CliDeps): Command {
  const command = subcommand("join-cluster", "Join a cluster using the provided token", deps)
    .argument("<join-token>", "output of 'k8s get-join-token' on a control plane")
    .option("--file <path>", "path to the YAML file containing your custom node configuration, - for stdin")
    .option("--name <name>", "node name, defaults to hostname")
    .option("--address <address>", "address of this node or CIDR to find it in, defaults to the node IP address")
    .option("--public-address <address>", "IP address or DNS name at which other networks reach this node")
    .option("--behind-nat", "join a worker that other nodes cannot connect to, through WireGuard")
    .option("--containerd-base-dir <directory>", "the base directory for all containerd-related paths");
  outputFlag(command);
  timeoutFlag(command, "1m30s");
  return command.action(async (token: string, options: Options) => {
    const { client, follow, print } = await openDaemonSession(command, deps, options, { operation: true });
    await refuseMember(client);
    const config = await readConfig(token, options, deps);
    const name = options.name || deps.hostname();
    deps.printError("Joining the cluster. This may take a few seconds, please wait.\n");
    const order = { name, address: options.address ?? "", token, config };
    await follow("join", order).catch(fail);
    await print(joinOutput(name));
  });
}

/** Without flags that override it, returns the file's text unchanged, so that the daemon's errors have the file's line numbers. */
export async function readConfig(
  token: string,
  { file, containerdBaseDir, publicAddress, behindNat }: Omit<Options, keyof CommonOptions>,
  deps: CliDeps,
): Promise<string> {
  const given = file ? await readFile(file, token, deps) : { text: "", value: {} };
  if (!containerdBaseDir && !publicAddress && !behindNat) return given.text;
  if (behindNat && !(await import("@k8sd/k8sd/core/ledger/join-token.ts")).isWorkerToken(token)) {
    throw new CliError("Only workers can join with --behind-nat. Create a token with 'k8s get-join-token --worker'.\n");
  }
  const { stringify } = await import("yaml");
  return stringify({
    ...given.value,
    ...(containerdBaseDir && { "containerd-base-dir": containerdBaseDir }),
    ...(publicAddress && { "public-address": publicAddress }),
    ...(behindNat && { "behind-nat": true }),
  });
}

async function readFile(file: string, token: string, deps: CliDeps) {
  const [{ documents }, { isWorkerToken }, { readConfigFile, ConfigFileError }] = await Promise.all([
    import("@k8sd/k8sd/core/config/user-files.ts"),
    import("@k8sd/k8sd/core/ledger/join-token.ts"),
    import("../input/config-file.ts"),
  ]);
  try {
    return isWorkerToken(token)
      ? await readConfigFile(file, documents.worker, deps)
      : await readConfigFile(file, documents["control-plane"], deps);
  } catch (error) {
    if (error instanceof ConfigFileError)
      throw new CliError(`Join cluster config verification failed: ${error.message}\n`, { cause: error });
    throw failed(`Failed to read join configuration from ${JSON.stringify(file)}.`, error);
  }
}

/** Only the text shows the cause: all failures have status 500, and an invalid token has the same error kind. */
export function fail(error: unknown): never {
  const [, invalid] = /: cannot read the configuration: (.*)$/s.exec(messageOf(error)) ?? [];
  if (invalid !== undefined)
    throw new CliError(`Join cluster config verification failed: ${invalid}`, { cause: error });
  throw failed("Failed to join the cluster using the provided token.", error);
}
