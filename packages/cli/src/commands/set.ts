import type { UserFacingClusterConfig } from "@k8sd/api-types";
import type { Command } from "commander";
import { openDaemonSession } from "../session/daemon-session.ts";
import { type ChangeOptions, changeConfig, changeFlags } from "../session/send-config-change.ts";
import { failed } from "../terminal/cli-error.ts";
import type { CliDeps } from "../terminal/deps.ts";
import { subcommand } from "../terminal/usage.ts";

export function setCommand(deps: CliDeps): Command {
  const command = subcommand("set", "Set cluster configuration", deps).argument(
    "<key=value...>",
    "keys of 'k8s get', cloud-provider or annotations",
  );
  return changeFlags(command).action(
    async (options: readonly string[], { dryRun = false, ...common }: ChangeOptions) => {
      const session = await openDaemonSession(command, deps, common, { operation: true });
      const config = await parseOptions(options);
      const { setOutput } = await import("../format/cluster-config.ts");
      await changeConfig(session, {
        config,
        dryRun,
        failure: "Failed to apply requested cluster configuration changes.",
        done: setOutput(config),
      });
    },
  );
}

async function parseOptions(options: readonly string[]): Promise<UserFacingClusterConfig> {
  const { setOption } = await import("../input/config-keys.ts");
  let config: UserFacingClusterConfig = {};
  for (const option of options) {
    try {
      config = setOption(config, option);
    } catch (error) {
      throw failed(`Invalid option ${JSON.stringify(option)}.`, error);
    }
  }
  return config;
}
