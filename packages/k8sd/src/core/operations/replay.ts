import type { OperationEvent } from "@k8sd/api-types";
import { AppError } from "@k8sd/lib/app-error.ts";
import type { Journal, JournaledOperation } from "../node-db/journal.ts";
import { errorFromJson } from "./errors.ts";
import { createEventLog } from "./event-log.ts";
import type { Json } from "./plan.ts";
import type { StoredPlan } from "./stored-plan.ts";

/** Recreates events from the journal, which keeps the last state of each step. */
export function pastEvents(operation: JournaledOperation, journal: Pick<Journal, "steps">): readonly OperationEvent[] {
  const plan = JSON.parse(operation.plan) as StoredPlan;
  return journal.steps(operation.id).map((entry) => ({
    operation: operation.id,
    kind: operation.kind,
    step: entry.step + 1,
    of: plan.steps.length,
    title: plan.steps[entry.step]?.title ?? "",
    state: entry.state,
    elapsedMs: entry.elapsedMs,
  }));
}

/** Recreates the run of a finished operation for later callers. */
export function replay(operation: JournaledOperation, journal: Pick<Journal, "steps">) {
  const plan = JSON.parse(operation.plan) as StoredPlan;
  const events = createEventLog(pastEvents(operation, journal));
  events.end();
  const result =
    operation.state === "done"
      ? Promise.resolve(operation.result === undefined ? plan.result : (JSON.parse(operation.result) as Json))
      : Promise.reject(
          operation.error === undefined
            ? new AppError("cancelled", `cannot finish ${operation.kind}: it was undone`)
            : errorFromJson(operation.error),
        );
  result.catch(() => {
    // The caller gets the error; without one it must not end the daemon.
  });
  return { id: operation.id, events: events.read(), result };
}
