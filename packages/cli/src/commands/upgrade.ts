import type { UpgradeStatus } from "@k8sd/api-types";
import type { Command } from "commander";
import type { Client } from "../client/client.ts";
import { type CommonOptions, openSession } from "../session/daemon-session.ts";
import { CliError, failing } from "../terminal/cli-error.ts";
import type { CliDeps } from "../terminal/deps.ts";
import { outputFlag, subcommand, timeoutFlag } from "../terminal/usage.ts";

const pollEveryMs = 1_000;

export function upgradeCommand(deps: CliDeps): Command {
  const command = subcommand("upgrade", "Upgrade all nodes of the cluster, one after the other", deps).usage(
    "[command]",
  );
  command.addCommand(planCommand(deps));
  command.addCommand(applyCommand(deps));
  command.addCommand(statusCommand(deps));
  command.addCommand(pauseCommand(deps));
  command.addCommand(resumeCommand(deps));
  command.addCommand(abortCommand(deps));
  return command;
}

function planCommand(deps: CliDeps): Command {
  const command = subcommand("plan", "Show which nodes would change, and what is in the way", deps);
  outputFlag(command);
  timeoutFlag(command, "1m30s");
  return command.action(async (options: CommonOptions) => {
    const { client, signal, print } = await openSession(command, deps, options);
    const plan = await client.call("planUpgrade", { signal }).catch(failing("Could not plan the upgrade."));
    const { planOutput, problemsText } = await import("../format/upgrade.ts");
    await print(planOutput(plan));
    if (plan.problems.length > 0) throw new CliError(problemsText(plan));
  });
}

interface ApplyOptions extends CommonOptions {
  readonly snapshot: boolean;
}

function applyCommand(deps: CliDeps): Command {
  const command = subcommand("apply", "Save a snapshot, and upgrade all nodes", deps).option(
    "--no-snapshot",
    "save no snapshot before",
  );
  timeoutFlag(command, "2h");
  return command.action(async ({ snapshot, ...options }: ApplyOptions) => {
    const { client, signal, follow, print } = await openSession(command, deps, options, { operation: true });
    // Loaded now, because the upgrade of this node deletes the files of this command.
    const { statusOutput, turnsText } = await import("../format/upgrade.ts");
    const { pause } = await import("../client/client.ts");
    let status = await follow("applyUpgrade", { snapshot }).catch(failing("Failed to begin the upgrade."));
    for (let shown = ""; ; ) {
      const text = turnsText(status);
      if (text !== shown) deps.printError(`${text}\n`);
      shown = text;
      if (status.phase !== "running" && status.phase !== "paused") break;
      await pause(pollEveryMs, signal).catch(() => {
        throw new CliError("The upgrade continues. See 'k8s upgrade status'.\n");
      });
      // k8sd restarts when it is this node's turn.
      status = await client.call("upgradeStatus", { signal }).catch(() => status);
    }
    await print(statusOutput(status));
    if (status.phase !== "done")
      throw new CliError(`Error: The upgrade ended early: ${status.reason ?? status.phase}\n`);
  });
}

function statusCommand(deps: CliDeps): Command {
  const command = subcommand("status", "Show how far the upgrade is", deps);
  return withStatus(command, deps, "Could not read the state of the upgrade.", (client, signal) =>
    client.call("upgradeStatus", { signal }),
  );
}

function pauseCommand(deps: CliDeps): Command {
  const command = subcommand("pause", "Stop the upgrade after the node that is changing now", deps);
  return withStatus(command, deps, "Could not pause the upgrade.", (client, signal) =>
    client.call("changeUpgrade", { body: { paused: true }, signal }),
  );
}

function resumeCommand(deps: CliDeps): Command {
  const command = subcommand("resume", "Continue a paused upgrade", deps);
  return withStatus(command, deps, "Could not resume the upgrade.", (client, signal) =>
    client.call("changeUpgrade", { body: { paused: false }, signal }),
  );
}

function abortCommand(deps: CliDeps): Command {
  const command = subcommand("abort", "End the upgrade after the node that is changing now", deps);
  return withStatus(command, deps, "Could not end the upgrade.", (client, signal) =>
    client.call("abortUpgrade", { signal }),
  );
}

type StatusCall = (client: Client, signal: AbortSignal) => Promise<UpgradeStatus>;

function withStatus(command: Command, deps: CliDeps, failure: string, call: StatusCall): Command {
  outputFlag(command);
  timeoutFlag(command, "1m30s");
  return command.action(async (options: CommonOptions) => {
    const { client, signal, print } = await openSession(command, deps, options);
    const status = await call(client, signal).catch(failing(failure));
    const { statusOutput } = await import("../format/upgrade.ts");
    await print(statusOutput(status));
  });
}
