import type { Command } from "commander";
import { type CommonOptions, openSession } from "../session/daemon-session.ts";
import { CliError, failing } from "../terminal/cli-error.ts";
import type { CliDeps } from "../terminal/deps.ts";
import { outputFlag, subcommand, timeoutFlag } from "../terminal/usage.ts";

export function getCommand(deps: CliDeps): Command {
  const command = subcommand("get", "Get cluster configuration", deps).argument(
    "[feature.key]",
    "a feature such as dns, one of its keys such as dns.cluster-domain, annotations, or annotations.KEY",
  );
  outputFlag(command);
  timeoutFlag(command, "1m30s");
  return command.action(async (key: string | undefined, options: CommonOptions) => {
    const { client, signal, print } = await openSession(command, deps, options);
    const { status } = await client
      .call("clusterConfig", { signal })
      .catch(failing("Failed to get the current cluster configuration."));
    const { configOutput } = await import("../format/cluster-config.ts");
    const output = configOutput(status, key ?? "");
    if (output === undefined) throw new CliError(`Error: Unknown config key ${JSON.stringify(key)}.\n`);
    await print(output);
  });
}
