import type { Command } from "commander";
import { type CommonOptions, openSession } from "../session/daemon-session.ts";
import { failing } from "../terminal/cli-error.ts";
import type { CliDeps } from "../terminal/deps.ts";
import { outputFlag, subcommand, timeoutFlag } from "../terminal/usage.ts";

export function tokensCommand(deps: CliDeps): Command {
  const command = subcommand("tokens", "List the join tokens with their state, uses and expiry", deps);
  outputFlag(command);
  timeoutFlag(command, "1m30s");
  return command.action(async (options: CommonOptions) => {
    const { client, signal, print } = await openSession(command, deps, options);
    const { tokens } = await client
      .call("listJoinTokens", { signal })
      .catch(failing("Could not list the join tokens."));
    const { joinTokensOutput } = await import("../format/join-tokens.ts");
    await print(joinTokensOutput(tokens));
  });
}
