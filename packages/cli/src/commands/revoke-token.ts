import type { Command } from "commander";
import { type CommonOptions, openSession } from "../session/daemon-session.ts";
import { CliError, failing } from "../terminal/cli-error.ts";
import type { CliDeps } from "../terminal/deps.ts";
import { subcommand, timeoutFlag } from "../terminal/usage.ts";

export function revokeTokenCommand(deps: CliDeps): Command {
  const command = subcommand("revoke-token", "Revoke a join token, also for nodes that are still joining", deps);
  command.argument("<id>", "ID of the token, from 'k8s tokens'");
  timeoutFlag(command, "1m30s");
  return command.action(async (id: string, options: CommonOptions) => {
    if (id === "") throw new CliError("Error: The ID of a token is required; 'k8s tokens' lists them.\n");
    const { client, signal } = await openSession(command, deps, options);
    await client
      .call("revokeJoinToken", { id, signal })
      .catch(failing(`Could not revoke the join token ${JSON.stringify(id)}.`));
    deps.print(`Revoked join token ${id}.\n`);
  });
}
