import type { Command } from "commander";
import { type CommonOptions, openDaemonSession } from "../session/daemon-session.ts";
import { failing } from "../terminal/cli-error.ts";
import type { CliDeps } from "../terminal/deps.ts";
import { countFlag, outputFlag, subcommand, timeoutFlag } from "../terminal/usage.ts";

interface Options extends CommonOptions {
  readonly limit: number;
}

export function auditCommand(deps: CliDeps): Command {
  const command = subcommand("audit", "Show who changed the cluster through this node", deps);
  countFlag(command, "--limit", "number of entries, the newest first", 50);
  outputFlag(command);
  timeoutFlag(command, "1m30s");
  return command.action(async ({ limit, ...options }: Options) => {
    const { client, signal, print } = await openDaemonSession(command, deps, options);
    const { entries } = await client
      .call("audit", { body: { limit }, signal })
      .catch(failing("Could not read the audit log."));
    const { auditOutput } = await import("../format/audit.ts");
    await print(auditOutput(entries));
  });
}
