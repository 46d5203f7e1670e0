import { type Bare, operationType, type Plan } from "../../../core/operations/plan.ts";
import type { UserObject } from "./find-user-objects.ts";

export interface PurgeInput {
  readonly objects: readonly UserObject[];
}

export type PurgeStep = Bare<"delete-objects">;

export const purgeOperation = operationType<PurgeStep, PurgeInput>("purge");

/** A deletion cannot be undone, so the step runs again after a crash. A failure or cancellation leaves the remaining objects. */
export function planPurge(input: PurgeInput, requestId: string): Plan<PurgeStep, PurgeInput, undefined> {
  return {
    operation: purgeOperation,
    requestId,
    input,
    steps: [{ kind: "delete-objects", title: "Delete the listed objects", args: null }],
    commit: 0,
    commitsElsewhere: true,
    result: {},
  };
}
