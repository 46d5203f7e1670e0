import type { UpdateClusterConfigRequest } from "@k8sd/api-types";
import type { Command } from "commander";
import type { Output } from "../format/output.ts";
import { failing } from "../terminal/cli-error.ts";
import type { CliDeps } from "../terminal/deps.ts";
import { outputFlag, timeoutFlag } from "../terminal/usage.ts";
import type { CommonOptions, DaemonSession } from "./daemon-session.ts";

export interface ChangeOptions extends CommonOptions {
  readonly dryRun?: boolean;
}

export function changeFlags(command: Command): Command {
  command.option("--dry-run", "show what would change on which node, without changing it");
  return timeoutFlag(outputFlag(command), "1m30s");
}

export interface ConfigChange extends Pick<UpdateClusterConfigRequest, "config" | "argument-edits" | "force"> {
  readonly dryRun: boolean;
  /** Text above the cause when the change fails. */
  readonly failure: string;
  /** Output after the change. */
  readonly done: Output;
}

export async function changeConfig(
  { follow, print }: DaemonSession,
  { dryRun, failure, done, ...request }: ConfigChange,
  { printError }: Pick<CliDeps, "printError">,
): Promise<void> {
  const answer = await follow("updateClusterConfig", { ...request, "dry-run": dryRun }).catch(failing(failure));
  for (const warning of answer.warnings ?? []) printError(`Warning: ${warning}\n`);
  if (!dryRun) return print(done);
  const { dryRunOutput } = await import("../format/dry-run.ts");
  await print(dryRunOutput(answer));
}
