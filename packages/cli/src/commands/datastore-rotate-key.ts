import type { DatastoreReport, SealKeyState } from "@k8sd/api-types";
import type { Command } from "commander";
import { type CommonOptions, openSession } from "../session/daemon-session.ts";
import { failing } from "../terminal/cli-error.ts";
import type { CliDeps } from "../terminal/deps.ts";
import { durationFlag, outputFlag, subcommand } from "../terminal/usage.ts";

const pollIntervalMs = 500;
/** The datastore may be unavailable for a moment. The rotation continues without this command. */
const maxFailures = 20;

export function rotateKeyCommand(deps: CliDeps): Command {
  const command = subcommand("rotate-key", "Replace the key that encrypts the cluster's secrets", deps);
  outputFlag(command);
  durationFlag(command, "--timeout", "the max time to wait until the old key is deleted", "1m30s");
  return command.action(async (options: CommonOptions) => {
    const { client, signal, print } = await openSession(command, deps, options);
    const { setTimeout: sleep } = await import("node:timers/promises");
    let state = await client
      .call("rotateSealKey", { signal })
      .catch(failing("Failed to replace the key that encrypts the cluster's secrets."));
    for (let failures = 0; isRotating(state) && !signal.aborted && failures < maxFailures; ) {
      await sleep(pollIntervalMs, undefined, { signal }).catch(() => undefined);
      const report = await client.call("datastoreStatus", { signal }).catch((): Partial<DatastoreReport> => ({}));
      state = report["seal-key"] ?? state;
      failures = report["seal-key"] === undefined ? failures + 1 : 0;
    }
    const { sealKeyOutput } = await import("../format/datastore.ts");
    await print(sealKeyOutput(state));
  });
}

const isRotating = ({ coming, leaving }: SealKeyState): boolean => coming !== undefined || leaving !== undefined;
