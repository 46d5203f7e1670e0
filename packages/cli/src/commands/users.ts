import type { Command } from "commander";
import { type CommonOptions, openSession } from "../session/daemon-session.ts";
import { failing } from "../terminal/cli-error.ts";
import type { CliDeps } from "../terminal/deps.ts";
import { outputFlag, subcommand, timeoutFlag } from "../terminal/usage.ts";

export function usersCommand(deps: CliDeps): Command {
  const command = subcommand("users", "List and revoke the kubeconfigs of 'k8s config --user'", deps);
  return command.usage("[command]").addCommand(listCommand(deps)).addCommand(revokeCommand(deps));
}

function listCommand(deps: CliDeps): Command {
  const command = subcommand("list", "List the valid tokens with their users, groups and expiry", deps);
  outputFlag(command);
  timeoutFlag(command, "1m30s");
  return command.action(async (options: CommonOptions) => {
    const { client, signal, print } = await openSession(command, deps, options);
    const { tokens } = await client.call("listUserTokens", { signal }).catch(failing("Could not list the users."));
    const { userTokensOutput } = await import("../format/users.ts");
    await print(userTokensOutput(tokens));
  });
}

function revokeCommand(deps: CliDeps): Command {
  const command = subcommand("revoke", "Revoke all tokens of a user", deps)
    .argument("<name>", "name of the user")
    .option("--id <id>", "only this token, from 'k8s users list'");
  timeoutFlag(command, "1m30s");
  return command.action(async (user: string, { id, ...options }: CommonOptions & { readonly id?: string }) => {
    const { client, signal } = await openSession(command, deps, options);
    const { tokens } = await client
      .call("revokeUserTokens", { body: { user, id }, signal })
      .catch(failing(`Could not revoke the access of ${JSON.stringify(user)}.`));
    const revoked = tokens.map((token) => `Revoked token ${token.id} of ${user}.\n`).join("");
    deps.print(`${revoked}Kubernetes refuses new requests within ten seconds.\n`);
  });
}
