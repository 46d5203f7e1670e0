import type { UpdateClusterConfigRequest, UpdateClusterConfigResponse, UserFacingClusterConfig } from "@k8sd/api-types";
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

export interface ConfigChange {
  readonly config: UserFacingClusterConfig;
  readonly dryRun: boolean;
  /** Text above the cause when the change fails. */
  readonly failure: string;
  /** Output after the change. */
  readonly done: Output;
}

export async function changeConfig(
  { client, signal, timeout, print }: DaemonSession,
  deps: CliDeps,
  { config, dryRun, failure, done }: ConfigChange,
): Promise<void> {
  const { followOperation } = await import("./follow-operation.ts");
  const body: UpdateClusterConfigRequest = { config, timeout, "dry-run": dryRun };
  const request = { method: "PUT", path: "/k8sd/cluster/config", body, signal } as const;
  const answer = await followOperation<UpdateClusterConfigResponse>(client, request, deps).catch(failing(failure));
  if (!dryRun) return print(done);
  const { dryRunOutput } = await import("../format/dry-run.ts");
  await print(dryRunOutput(answer));
}
