import { second } from "@k8sd/lib/duration.ts";
import { type Command, Option } from "commander";
import { secondsOf } from "../input/lifetime.ts";
import { type CommonOptions, type DaemonSession, openSession } from "../session/daemon-session.ts";
import { CliError, failing } from "../terminal/cli-error.ts";
import type { CliDeps } from "../terminal/deps.ts";
import { subcommand, timeoutFlag } from "../terminal/usage.ts";
import { validateCommand } from "./config-validate.ts";

interface Options extends CommonOptions {
  readonly server?: string;
  readonly user?: string;
  readonly group?: string[];
  readonly expiresIn?: string;
  readonly oidc?: boolean;
}

const usualLifetime = "30d";

export function configCommand(deps: CliDeps): Command {
  const command = subcommand("config", "Print a kubeconfig for the administrator or for a user", deps)
    .option("--server <url>", "custom cluster server address")
    .option("--user <name>", "for this user, with a token that 'k8s users' lists and revokes")
    .addOption(
      new Option("--group <name>", "group of the user, can be repeated").argParser(
        (group: string, before: readonly string[] = []) => [...before, group],
      ),
    )
    .option("--expires-in <time>", `lifetime of the token, for example 12h or 1y (default: ${usualLifetime})`)
    .option("--oidc", "for all users who log in at the OIDC provider");
  timeoutFlag(command, "1m30s");
  command.addCommand(validateCommand(deps));
  return command.action(async (options: Options) => {
    const { user, group, expiresIn, oidc } = options;
    // A forgotten --user must not hand out the administrator's credentials.
    if (user === undefined && (group !== undefined || expiresIn !== undefined)) {
      throw new CliError("Error: --group and --expires-in need --user.\n");
    }
    if (user !== undefined && oidc) throw new CliError("Error: --user cannot be used together with --oidc.\n");
    const { kubeconfig } = await fetchKubeconfig(await openSession(command, deps, options), options, deps);
    deps.print(`${kubeconfig}\n`);
  });
}

async function fetchKubeconfig(
  { client, signal }: DaemonSession,
  { server = "", user, group: groups = [], expiresIn = usualLifetime, oidc }: Options,
  deps: CliDeps,
): Promise<{ readonly kubeconfig: string }> {
  if (oidc) {
    return client
      .call("oidcKubeconfig", { body: { server }, signal })
      .catch(failing("Could not create a kubeconfig for OIDC."));
  }
  if (user === undefined) {
    return client
      .call("kubeconfig", { body: { server }, signal })
      .catch(failing(`Failed to generate an admin kubeconfig for ${JSON.stringify(server)}.`));
  }
  const body = { user, groups, ttl: secondsOf(expiresIn) * second, server };
  const created = await client
    .call("createUserKubeconfig", { body, signal })
    .catch(failing(`Could not create a kubeconfig for ${JSON.stringify(user)}.`));
  const { createdText } = await import("../format/users.ts");
  deps.printError(createdText(created.token));
  return created;
}
