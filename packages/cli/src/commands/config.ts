import type { Command } from "commander";
import { type CommonOptions, openSession } from "../session/daemon-session.ts";
import { failing } from "../terminal/cli-error.ts";
import type { CliDeps } from "../terminal/deps.ts";
import { subcommand, timeoutFlag } from "../terminal/usage.ts";
import { validateCommand } from "./config-validate.ts";

interface Options extends CommonOptions {
  readonly server?: string;
}

export function configCommand(deps: CliDeps): Command {
  const command = subcommand("config", "Generate an admin kubeconfig that can be used to access the cluster", deps);
  command.option("--server <url>", "custom cluster server address");
  timeoutFlag(command, "1m30s");
  command.addCommand(validateCommand(deps));
  return command.action(async ({ server = "", ...options }: Options) => {
    const { client, signal } = await openSession(command, deps, options);
    const { kubeconfig } = await client
      .call("kubeconfig", { body: { server }, signal })
      .catch(failing(`Failed to generate an admin kubeconfig for ${JSON.stringify(server)}.`));
    deps.print(`${kubeconfig}\n`);
  });
}
