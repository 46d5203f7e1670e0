import { type Bare, operationType, type Plan } from "../../../core/operations/plan.ts";
import type { RequestedChange } from "./next-config.ts";

export interface ConfigureInput extends RequestedChange {
  /** When the caller stops waiting: nothing is changed later. Milliseconds since the Unix epoch. */
  readonly until: number;
  /** ID of the change in the ledger. */
  readonly id: string;
}

export type ConfigureStep = Bare<"record-config">;

export const configureOperation = operationType<ConfigureStep, ConfigureInput>("configure");

/** The ledger alone knows whether the change was made; every node follows it by itself. */
export function planConfigure(input: ConfigureInput): Plan<ConfigureStep, ConfigureInput, undefined> {
  return {
    operation: configureOperation,
    requestId: input.id,
    input,
    steps: [{ kind: "record-config", title: "Record the configuration", args: null }],
    commit: 0,
    commitsElsewhere: true,
    result: {},
  };
}
