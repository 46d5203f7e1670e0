import type { Command } from "commander";
import { type CommonOptions, openSession } from "../session/daemon-session.ts";
import { CliError, failing } from "../terminal/cli-error.ts";
import type { CliDeps } from "../terminal/deps.ts";
import { outputFlag, subcommand, timeoutFlag } from "../terminal/usage.ts";

export function securityCommand(deps: CliDeps): Command {
  const command = subcommand("security", "Check the security of this node", deps);
  command.usage("[command]");
  return command.addCommand(checkCommand(deps));
}

function checkCommand(deps: CliDeps): Command {
  const command = subcommand("check", "Compare this node with the CIS Kubernetes Benchmark", deps);
  command.option("--all", "also list the checks that pass or do not apply");
  outputFlag(command);
  timeoutFlag(command, "1m30s");
  return command.action(async ({ all, ...options }: CommonOptions & { readonly all?: true }) => {
    const { client, signal, print } = await openSession(command, deps, options);
    const report = await client.call("securityCheck", { signal }).catch(failing("Could not check this node."));
    const { securityOutput } = await import("../format/security.ts");
    await print(securityOutput(report, all === true));
    const failed = report.checks.filter(({ scored, status }) => scored && status === "fail").map(({ id }) => id);
    // Differs from 1, so that scripts can tell a result from a failure to get one.
    if (failed.length > 0) throw new CliError(`Error: Scored checks fail: ${failed.join(", ")}.\n`, { exitCode: 2 });
  });
}
