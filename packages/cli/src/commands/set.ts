import type { ArgumentEdit, UserFacingClusterConfig } from "@k8sd/api-types";
import type { Command } from "commander";
import { openDaemonSession } from "../session/daemon-session.ts";
import { type ChangeOptions, changeConfig, changeFlags } from "../session/send-config-change.ts";
import { failed } from "../terminal/cli-error.ts";
import type { CliDeps } from "../terminal/deps.ts";
import { subcommand } from "../terminal/usage.ts";

interface Options extends ChangeOptions {
  readonly force?: boolean;
}

export function setCommand(deps: CliDeps): Command {
  const command = subcommand("set", "Set cluster configuration", deps)
    .argument(
      "<key=value...>",
      "keys of 'k8s get', failover, cloud-provider or annotations; args.COMPONENT+=--name=value adds an argument, args.COMPONENT-=--name removes it",
    )
    .option("--force", "allow a change that switches the encryption of Secrets off");
  return changeFlags(command).action(
    async (options: readonly string[], { dryRun = false, force, ...common }: Options) => {
      const session = await openDaemonSession(command, deps, common, { operation: true });
      const { config, edits } = await parseOptions(options);
      const { setOutput } = await import("../format/cluster-config.ts");
      const change = {
        config,
        // Left out when unused, because k8sd of an earlier release refuses unknown fields.
        "argument-edits": edits.length === 0 ? undefined : edits,
        force,
        dryRun,
        failure: "Failed to apply requested cluster configuration changes.",
        done: setOutput(config),
      };
      await changeConfig(session, change, deps);
    },
  );
}

async function parseOptions(options: readonly string[]) {
  const { argumentEditOf, setOption } = await import("../input/config-keys.ts");
  let config: UserFacingClusterConfig = {};
  const edits: ArgumentEdit[] = [];
  for (const option of options) {
    try {
      const edit = argumentEditOf(option);
      if (edit === undefined) config = setOption(config, option);
      else edits.push(edit);
    } catch (error) {
      throw failed(`Invalid option ${JSON.stringify(option)}.`, error);
    }
  }
  return { config, edits };
}
