import type { UserFacingClusterConfig } from "@k8sd/api-types";
import type { Command } from "commander";
import type { Output } from "../format/output.ts";
import { failing } from "../terminal/cli-error.ts";
import { outputFlag, timeoutFlag } from "../terminal/usage.ts";
import type { CommonOptions, DaemonSession } from "./daemon-session.ts";

export interface ChangeOptions extends CommonOptions {
  readonly dryRun?: boolean;
}

export function changeFlags(command: Command): Command {
  command.option("--dry-run", "show what would change on which node, without changing it");
  return timeoutFlag(outputFlag(command), "1m30s");
}

export interface ConfigChange {
  readonly config: UserFacingClusterConfig;
  readonly dryRun: boolean;
  /** Text above the cause when the change fails. */
  readonly failure: string;
  /** Output after the change. */
  readonly done: Output;
}

export async function changeConfig(
  { follow, print }: DaemonSession,
  { config, dryRun, failure, done }: ConfigChange,
): Promise<void> {
  const answer = await follow("updateClusterConfig", { config, "dry-run": dryRun }).catch(failing(failure));
  if (!dryRun) return print(done);
  const { dryRunOutput } = await import("../format/dry-run.ts");
  await print(dryRunOutput(answer));
}
