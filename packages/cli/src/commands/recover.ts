import type { Command } from "commander";
import { type CommonOptions, openSession } from "../session/daemon-session.ts";
import { failing } from "../terminal/cli-error.ts";
import type { CliDeps } from "../terminal/deps.ts";
import { outputFlag, subcommand, timeoutFlag } from "../terminal/usage.ts";

interface Options extends CommonOptions {
  readonly yes?: boolean;
  readonly force?: boolean;
}

export function recoverCommand(deps: CliDeps): Command {
  const command = subcommand("recover", "Recover a cluster that has lost most of its control planes", deps)
    .option("--yes", "do not ask for confirmation")
    .option("--force", "recover even if another node has newer data or the majority may return");
  outputFlag(command);
  timeoutFlag(command, "15m");
  return command.action(async ({ yes = false, force = false, ...options }: Options) => {
    const { client, signal, follow, print } = await openSession(command, deps, options, { operation: true });
    const fail = failing("Failed to recover the cluster.");
    const plan = await client.call("recoveryPlan", { signal }).catch(fail);
    const { recoveryPlanText, recoveryOutput } = await import("../format/recovery.ts");
    // Without a way to force the recovery, only the refusal is shown.
    if (plan.refusal?.forceable !== false) deps.printError(recoveryPlanText(plan));
    const { approve } = await import("../terminal/confirm-plan.ts");
    await approve(plan, { yes, force }, deps);
    const result = await follow("recover", { force }).catch(fail);
    await print(recoveryOutput(result));
  });
}
