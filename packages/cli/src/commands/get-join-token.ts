import { formatDuration, second } from "@k8sd/lib/duration.ts";
import type { Command } from "commander";
import { type CommonOptions, openSession, requireRoot } from "../session/daemon-session.ts";
import { CliError, failing } from "../terminal/cli-error.ts";
import type { CliDeps } from "../terminal/deps.ts";
import { countFlag, durationFlag, subcommand, timeoutFlag } from "../terminal/usage.ts";

const maxTtl = 87_600 * 3_600 * second;

interface Options extends CommonOptions {
  readonly worker?: boolean;
  readonly expiresIn: number;
  readonly uses: number;
  readonly cidr?: string[];
}

export function getJoinTokenCommand(deps: CliDeps): Command {
  const command = subcommand("get-join-token", "Create a token for a node to join the cluster", deps)
    .argument("[node-name]", "name of the node that will join; optional for workers")
    .option("--worker", "generate a join token for a worker node");
  timeoutFlag(command, "1m30s");
  durationFlag(command, "--expires-in", "the time until the token expires", "24h0m0s");
  countFlag(command, "--uses", "number of workers that can join with a token without a name", 1);
  command.option(
    "--cidr <cidr>",
    "accept the token only from these addresses, can be repeated",
    (cidr: string, before: readonly string[] = []) => [...before, cidr],
  );
  return command.action(async (nodeName: string | undefined, options: Options) => {
    requireRoot(deps);
    const { worker = false, expiresIn: ttl, uses, cidr: cidrs = [] } = options;
    const name = nodeName ?? "";
    if (ttl < 0 || ttl > maxTtl) {
      const given = `--expires-in ${formatDuration(ttl)}`;
      const why = ttl < 0 ? "it is negative" : "the maximum is ten years (87600h)";
      throw new CliError(`Error: Cannot create a token with ${given}: ${why}.\n`);
    }
    if (!worker && name === "") throw new CliError("Error: A node name is required for control-plane nodes.\n");
    const { client, signal } = await openSession(command, deps, options);
    // Earlier daemons reject the other keys.
    const body = { name, worker, ttl, ...(uses === 1 ? {} : { uses }), ...(cidrs.length === 0 ? {} : { cidrs }) };
    const { token } = await client
      .call("createJoinToken", { body, signal })
      .catch(failing(`Could not generate a join token for ${JSON.stringify(name)}.`));
    deps.print(`${token}\n`);
  });
}
