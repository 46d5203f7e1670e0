import type { ApplyUpgradeRequest, ChangeUpgradeRequest, UpgradePlan, UpgradeStatus } from "@k8sd/api-types";
import type { Command } from "commander";
import { type CommonOptions, openSession } from "../session/daemon-session.ts";
import { CliError, failing } from "../terminal/cli-error.ts";
import type { CliDeps } from "../terminal/deps.ts";
import { outputFlag, subcommand, timeoutFlag } from "../terminal/usage.ts";

const path = "/k8sd/upgrade";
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
    const plan = await client
      .query<UpgradePlan>("GET", `${path}/plan`, { signal })
      .catch(failing("Could not plan the upgrade."));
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
    let status = await follow<ApplyUpgradeRequest, UpgradeStatus>(path, { snapshot }).catch(
      failing("Failed to begin the upgrade."),
    );
    for (let shown = ""; ; ) {
      const text = turnsText(status);
      if (text !== shown) deps.printError(`${text}\n`);
      shown = text;
      if (status.phase !== "running" && status.phase !== "paused") break;
      await pause(pollEveryMs, signal).catch(() => {
        throw new CliError("The upgrade continues. See 'k8s upgrade status'.\n");
      });
      // k8sd restarts when it is this node's turn.
      status = await client.query<UpgradeStatus>("GET", path, { signal }).catch(() => status);
    }
    await print(statusOutput(status));
    if (status.phase !== "done")
      throw new CliError(`Error: The upgrade ended early: ${status.reason ?? status.phase}\n`);
  });
}

function statusCommand(deps: CliDeps): Command {
  const command = subcommand("status", "Show how far the upgrade is", deps);
  return withStatus(command, deps, { method: "GET", failure: "Could not read the state of the upgrade." });
}

function pauseCommand(deps: CliDeps): Command {
  const command = subcommand("pause", "Stop the upgrade after the node that is changing now", deps);
  return withStatus(command, deps, { ...changes(true), failure: "Could not pause the upgrade." });
}

function resumeCommand(deps: CliDeps): Command {
  const command = subcommand("resume", "Continue a paused upgrade", deps);
  return withStatus(command, deps, { ...changes(false), failure: "Could not resume the upgrade." });
}

const changes = (paused: boolean) => ({ method: "PUT", body: { paused } satisfies ChangeUpgradeRequest }) as const;

function abortCommand(deps: CliDeps): Command {
  const command = subcommand("abort", "End the upgrade after the node that is changing now", deps);
  return withStatus(command, deps, { method: "DELETE", failure: "Could not end the upgrade." });
}

interface StatusRequest {
  readonly method: "GET" | "PUT" | "DELETE";
  readonly body?: ChangeUpgradeRequest;
  readonly failure: string;
}

function withStatus(command: Command, deps: CliDeps, { method, failure, ...request }: StatusRequest): Command {
  outputFlag(command);
  timeoutFlag(command, "1m30s");
  return command.action(async (options: CommonOptions) => {
    const { client, signal, print } = await openSession(command, deps, options);
    const status = await client.query<UpgradeStatus>(method, path, { signal, ...request }).catch(failing(failure));
    const { statusOutput } = await import("../format/upgrade.ts");
    await print(statusOutput(status));
  });
}
