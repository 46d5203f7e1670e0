import type { InvitationRequest } from "@k8sd/api-types";
import type { Command } from "commander";
import { type CommonOptions, openDaemonSession, refuseMember } from "../session/daemon-session.ts";
import { CliError, failing } from "../terminal/cli-error.ts";
import type { CliDeps } from "../terminal/deps.ts";
import { subcommand, timeoutFlag } from "../terminal/usage.ts";
import { bootstrap } from "./bootstrap.ts";
import { joinWithToken, parseConnection } from "./join.ts";

interface Options extends CommonOptions {
  readonly name?: string;
  readonly address?: string;
}

/** The longest lifetime of a token: ten years. */
const always = 87_600 * 3_600e9;
const port = 25_000;
const retryMs = 2_000;

/** Runs the launch configuration of MicroK8s, for machines that become nodes at their first boot. */
export function launchCommand(deps: CliDeps): Command {
  const command = subcommand("launch", "Create or join a cluster with a launch configuration of MicroK8s", deps)
    .argument("<file>", "path to the launch configuration, - for stdin")
    .option("--name <name>", "node name, defaults to hostname")
    .option("--address <address>", "address of this node or CIDR to find it in, defaults to the node IP address");
  timeoutFlag(command, "10m");
  return command.action(async (file: string, options: Options) => {
    const session = await openDaemonSession(command, deps, options, { operation: true });
    const { client, timeout, signal } = session;
    const [{ readText }, { joinSettings, readLaunchConfiguration }] = await Promise.all([
      import("../input/read-text.ts"),
      import("../microk8s/launch-configuration.ts"),
    ]);
    const launch = readLaunchConfiguration(
      await readText(file, deps).catch(failing(`Failed to read ${JSON.stringify(file)}.`)),
    );
    await refuseMember(client);
    for (const warning of launch.warnings) deps.printError(`Warning: ${warning}\n`);
    for (const what of launch.ignored) deps.printError(`Ignored, because k8sd has no such setting: ${what}\n`);
    const { name = deps.hostname(), address = "" } = options;
    if (launch.join !== undefined) {
      const { url, worker } = launch.join;
      const connection = parseConnection(url);
      const { stringify } = await import("yaml");
      const config = async () => stringify(joinSettings(launch, worker));
      const join = () => joinWithToken({ ...connection, worker, name, address, config }, session, deps);
      // All machines may start at the same time, the first one of the cluster too.
      await whileUnreachable(join, signal);
    } else {
      await bootstrap(client, { name, address, config: { ...launch.cluster, ...launch.node }, timeout }, deps);
    }
    const invitations = [{ token: launch.token }, { token: launch.workerToken, "workers-only": true }];
    for (const invitation of invitations.filter(({ token }) => token !== "")) {
      const body: InvitationRequest = { ...invitation, ttl: always, port };
      await client
        .call("createInvitation", { body, signal })
        .catch(failing("Could not create the token for other machines."));
    }
    if (launch.join === undefined) deps.print("The cluster has started.\n");
  });
}

async function whileUnreachable(join: () => Promise<void>, signal: AbortSignal): Promise<void> {
  const [{ pause }, { UnreachableClusterError }] = await Promise.all([
    import("../client/client.ts"),
    import("../microk8s/exchange-token.ts"),
  ]);
  for (;;) {
    try {
      return await join();
    } catch (error) {
      if (!(error instanceof UnreachableClusterError) || signal.aborted) throw error;
    }
    await pause(retryMs, signal).catch((error: unknown) => {
      throw new CliError(`Error: The cluster did not answer in time.\n`, { cause: error });
    });
  }
}
