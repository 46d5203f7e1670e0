import type { ChangeSecretsRequest } from "@k8sd/api-types";
import type { Command } from "commander";
import { type CommonOptions, openSession } from "../session/daemon-session.ts";
import { CliError, failing } from "../terminal/cli-error.ts";
import type { CliDeps } from "../terminal/deps.ts";
import { durationFlag, outputFlag, subcommand, timeoutFlag } from "../terminal/usage.ts";

const pollIntervalMs = 1_000;

export function secretsCommand(deps: CliDeps): Command {
  const command = subcommand("secrets", "Manage the encryption of Secrets at rest", deps).usage("[command]");
  command.addCommand(statusCommand(deps));
  command.addCommand(changeCommand("enable", "Encrypt the Secrets of a cluster that stores them in plain text", deps));
  command.addCommand(changeCommand("rotate", "Encrypt all Secrets with a new key, and delete the old one", deps));
  return command;
}

function statusCommand(deps: CliDeps): Command {
  const command = subcommand("status", "Show whether Secrets are encrypted, and how far a change is", deps);
  outputFlag(command);
  timeoutFlag(command, "1m30s");
  return command.action(async (options: CommonOptions) => {
    const { client, signal, print } = await openSession(command, deps, options);
    const status = await client
      .call("secretsStatus", { signal })
      .catch(failing("Failed to read the state of the encryption of Secrets."));
    const { secretsOutput } = await import("../format/secrets.ts");
    await print(secretsOutput(status));
  });
}

function changeCommand(action: ChangeSecretsRequest["action"], description: string, deps: CliDeps): Command {
  const command = subcommand(action, description, deps);
  outputFlag(command);
  durationFlag(command, "--timeout", "the max time to wait for all control planes", "15m");
  return command.action(async (options: CommonOptions) => {
    const { client, signal, print } = await openSession(command, deps, options);
    const [{ setTimeout: sleep }, { phaseText, progressText, secretsOutput }] = await Promise.all([
      import("node:timers/promises"),
      import("../format/secrets.ts"),
    ]);
    let status = await client
      .call("changeSecrets", { body: { action }, signal })
      .catch(failing(`Failed to ${action === "enable" ? "encrypt Secrets" : "rotate the key of Secrets"}.`));
    for (let shown = ""; status.phase !== undefined && !signal.aborted; ) {
      if (status.phase !== shown) deps.printError(`${phaseText[status.phase]}\n`);
      shown = status.phase;
      await sleep(pollIntervalMs, undefined, { signal }).catch(() => undefined);
      // k8sd and the datastore may restart meanwhile.
      status = await client.call("secretsStatus", { signal }).catch(() => status);
    }
    if (status.phase !== undefined) {
      throw new CliError(
        `Error: The change has not ended in time. It continues; follow it with 'k8s secrets status'.\n\n${progressText(status)}\n`,
      );
    }
    await print(secretsOutput(status, action));
  });
}
