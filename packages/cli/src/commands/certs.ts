import type { AuthorityRotation, RotateAuthoritiesRequest } from "@k8sd/api-types";
import type { Command } from "commander";
import { type CommonOptions, openSession } from "../session/daemon-session.ts";
import { CliError, failing } from "../terminal/cli-error.ts";
import type { CliDeps } from "../terminal/deps.ts";
import { durationFlag, outputFlag, subcommand, timeoutFlag } from "../terminal/usage.ts";

const pollIntervalMs = 1_000;

export function certsCommand(deps: CliDeps): Command {
  const command = subcommand("certs", "Manage the cluster's CAs", deps).usage("[command]");
  command.addCommand(rotateCommand(deps));
  command.addCommand(rotationCommand(deps));
  command.addCommand(csrCommand(deps));
  command.addCommand(requestsCommand(deps));
  return command;
}

function rotationCommand(deps: CliDeps): Command {
  const command = subcommand("rotation", "Show how far a replacement of the CAs is", deps);
  outputFlag(command);
  timeoutFlag(command, "1m30s");
  return command.action(async (options: CommonOptions) => {
    const { client, signal, print } = await openSession(command, deps, options);
    const state = await client
      .call("authorityRotation", { signal })
      .catch(failing("Could not read the state of the CAs."));
    const { rotationOutput } = await import("../format/rotation.ts");
    await print(rotationOutput(state));
  });
}

function csrCommand(deps: CliDeps): Command {
  const command = subcommand("csr", "Print a request to your own CA for a certificate of this node", deps).argument(
    "<certificate>",
    "its name in 'k8s certs-status'",
  );
  timeoutFlag(command, "1m30s");
  return command.action(async (certificate: string, options: CommonOptions) => {
    const { client, signal } = await openSession(command, deps, options);
    const { request } = await client
      .call("certificateRequest", { body: { certificate }, signal })
      .catch(failing("Failed to create the certificate request."));
    deps.print(request);
  });
}

function requestsCommand(deps: CliDeps): Command {
  const command = subcommand(
    "requests",
    "List the certificate requests in Kubernetes, with the reasons of refusals",
    deps,
  );
  timeoutFlag(command, "1m30s");
  return command.action(async (options: CommonOptions) => {
    const { client, signal } = await openSession(command, deps, options);
    const { requests } = await client
      .call("listSigningRequests", { signal })
      .catch(failing("Failed to list the certificate requests."));
    const { signingRequestsText } = await import("../format/signing-requests.ts");
    deps.print(`${signingRequestsText(requests)}\n`);
  });
}

interface RotateOptions extends CommonOptions {
  readonly pause?: true;
  readonly finish?: true;
  readonly revert?: true;
  readonly force?: boolean;
}

function rotateCommand(deps: CliDeps): Command {
  const command = subcommand("rotate", "Replace the cluster's CAs and the key for service accounts", deps)
    .option("--pause", "begin no further step until this command runs again")
    .option(
      "--finish",
      "end the old ones when all nodes use the new ones, revoke all tokens, and replace the key of k8sd's API",
    )
    .option("--revert", "return to the old ones")
    .option("--force", "with --finish: also while Pods may use old tokens, or workers old CAs");
  outputFlag(command);
  durationFlag(command, "--timeout", "the max time to wait for all nodes", "15m");
  return command.action(async ({ pause, finish, revert, force = false, ...options }: RotateOptions) => {
    if (finish && revert) throw new CliError("Error: --finish and --revert cannot be used together.\n");
    if (pause && (finish || revert)) throw new CliError("Error: --pause cannot be used with --finish or --revert.\n");
    if (force && !finish) throw new CliError("Error: --force can only be used with --finish.\n");
    const { client, signal, print } = await openSession(command, deps, options);
    const { setTimeout: sleep } = await import("node:timers/promises");
    const action = (pause && "pause") ?? (finish && "finish") ?? (revert && "revert") ?? "begin";
    const body: RotateAuthoritiesRequest = { action, force };
    let state = await client.call("rotateAuthorities", { signal, body }).catch(failing("Failed to replace the CAs."));
    while (isChanging(state) && !signal.aborted) {
      await sleep(pollIntervalMs, undefined, { signal }).catch(() => undefined);
      // The API servers and the datastore restart meanwhile. The change continues without this command.
      state = await client.call("authorityRotation", { signal }).catch(() => state);
    }
    const { rotationOutput } = await import("../format/rotation.ts");
    await print(rotationOutput(state));
  });
}

/** False when nothing happens any more without an administrator. */
function isChanging({ phase, paused, "waiting-for": waiting, "finish-from": from }: AuthorityRotation): boolean {
  if (paused) return false;
  if (phase === "revert") return waiting.length > 0;
  return phase !== "none" && from === undefined;
}
