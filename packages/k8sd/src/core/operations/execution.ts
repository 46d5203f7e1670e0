import type { OperationEvent } from "@k8sd/api-types";
import { AppError, errorText } from "@k8sd/lib/app-error.ts";
import { sleep } from "@k8sd/lib/wait.ts";
import type { Logger } from "pino";
import type { Journal } from "../node-db/journal.ts";
import { errorFromJson, errorToJson } from "./errors.ts";
import type { BoundaryHook, BoundaryMoment } from "./fault-points.ts";
import type { Executor, Json, Plan, Step, StepContext } from "./plan.ts";
import { readSecret } from "./stored-plan.ts";

/**
 * Attempts to undo a step, for example while a process is slow to end. After them the undo continues without the step.
 */
const undoAttempts = 3;

/** Interval between attempts of a step that fails after the point of no return. They end with the caller's timeout. */
const resumePauseMs = 1_000;

export interface ExecutionDeps {
  readonly id: string;
  readonly plan: Plan;
  readonly executors: Readonly<Record<string, Executor<Step>>>;
  readonly journal: Journal;
  readonly log: Logger;
  readonly boundary: BoundaryHook | undefined;
  readonly emit: (event: OperationEvent) => void;
  readonly now: () => number;
  readonly timeoutMs: number;
}

/** True when the operation has passed its point of no return. */
export function isCommitted(journal: Pick<Journal, "steps">, id: string, { commit }: Pick<Plan, "commit">): boolean {
  return journal.steps(id).some(({ step, state }) => step === commit && state === "done");
}

/** Runs or undoes one journaled plan, from the point that the journal records. */
export function createExecution(deps: ExecutionDeps) {
  const { id, plan, journal, log } = deps;
  let stepStartedAt = deps.now();
  let currentStep = "";
  let conclusion: string | undefined;

  function emit(index: number, state: OperationEvent["state"], note?: string): void {
    deps.emit({
      operation: id,
      kind: plan.operation.kind,
      step: index + 1,
      of: plan.steps.length,
      title: stepAt(index).title,
      state,
      elapsedMs: deps.now() - stepStartedAt,
      ...(note === undefined ? {} : { note }),
    });
  }

  function stepAt(index: number): Step {
    const step = plan.steps[index];
    if (step === undefined) throw new Error(`plan ${plan.operation.kind} has no step ${index}`);
    return step;
  }

  function executorOf(step: Step): Executor<Step> {
    const executor = deps.executors[step.kind];
    if (executor === undefined) throw new Error(`no executor for step ${step.kind}`);
    return executor;
  }

  function contextOf(index: number, signal: AbortSignal): StepContext {
    const note = journal.steps(id).find((entry) => entry.step === index)?.note;
    return {
      signal,
      patienceMs: (deps.timeoutMs * 2) / 3,
      progress: ({ done, of, note: text }) =>
        emit(index, "progress", `${done}/${of}${text === undefined ? "" : ` ${text}`}`),
      note: note === undefined ? undefined : (JSON.parse(note) as Json),
      conclude: (text) => {
        conclusion = text;
      },
      add: (result) => journal.add(id, JSON.stringify(result)),
      added,
      remember: (value) => journal.note(id, index, JSON.stringify(value)),
      commit: (write) => journal.commit(id, index, write),
      input: plan.input,
      secret: readSecret(journal.secret(id)),
    };
  }

  function added(): Readonly<Record<string, Json>> {
    const text = journal.byId(id)?.result;
    return text === undefined ? {} : (JSON.parse(text) as Record<string, Json>);
  }

  /** Runs `work` with the fault points around it; "in" is reached while `work` runs. */
  async function withFaultPoints(index: number, phase: "run" | "undo", work: () => Promise<void>): Promise<void> {
    const at = (moment: BoundaryMoment): Promise<void> => deps.boundary?.(id, index, moment) ?? Promise.resolve();
    await at(`before-${phase}`);
    await Promise.all([work(), at(`in-${phase}`)]);
    await at(`after-${phase}`);
  }

  async function runStep(index: number, signal: AbortSignal): Promise<void> {
    const step = stepAt(index);
    signal.throwIfAborted();
    journal.step(id, index, "started");
    stepStartedAt = deps.now();
    currentStep = step.title;
    conclusion = undefined;
    emit(index, "started");
    await withFaultPoints(index, "run", () => executorOf(step).run(step, contextOf(index, signal)));
    journal.step(id, index, "done");
    emit(index, "done", conclusion);
  }

  /**
   * An undo continues when the journal cannot be written, for example on a full disk. A step whose undo is not recorded
   * is undone again, which is harmless.
   */
  function tryToRecord(write: () => void): boolean {
    try {
      write();
      return true;
    } catch (error) {
      log.warn({ operation: id, error: errorText(error) }, "Cannot write the journal");
      return false;
    }
  }

  async function undoStep(index: number, signal: AbortSignal): Promise<boolean> {
    const step = stepAt(index);
    const undo = executorOf(step).undo;
    stepStartedAt = deps.now();
    tryToRecord(() => journal.step(id, index, "undoing"));
    if (undo !== undefined) emit(index, "undoing");
    for (let attempt = 1; ; attempt += 1) {
      try {
        await withFaultPoints(index, "undo", () => undo?.(step, contextOf(index, signal)) ?? Promise.resolve());
        break;
      } catch (error) {
        log.warn({ operation: id, step: step.kind, attempt, error: errorText(error) }, "Cannot undo step");
        if (attempt === undoAttempts || signal.aborted) return false;
        await sleep(attempt * 500, signal);
      }
    }
    if (undo !== undefined) emit(index, "undone");
    tryToRecord(() => journal.step(id, index, "undone"));
    return true;
  }

  return {
    /** Runs the remaining steps and returns the result. Before the point of no return the first error ends the operation; after it, steps are retried until `signal`. */
    async forward(signal: AbortSignal): Promise<Json> {
      const done = new Set(journal.steps(id).flatMap((entry) => (entry.state === "done" ? [entry.step] : [])));
      for (const index of plan.steps.keys()) {
        if (done.has(index)) continue;
        for (;;) {
          try {
            await runStep(index, signal);
            break;
          } catch (error) {
            const ends = index <= plan.commit || signal.aborted;
            // The operation's own error has the reason, so clients would show it twice.
            emit(index, "failed", ends ? undefined : errorText(error));
            if (ends) throw error;
            log.warn(
              { operation: id, step: stepAt(index).kind, error: errorText(error) },
              "Cannot finish step, retrying",
            );
            await sleep(resumePauseMs, signal);
          }
        }
      }
      const more = added();
      const whole = Object.keys(more).length === 0 ? plan.result : { ...(plan.result as object), ...more };
      journal.finish(id, "done", { result: JSON.stringify(whole) });
      return whole;
    },

    /** Undoes all started steps in reverse order. Resolves to false when a step could not be undone. */
    async backward(reason: unknown, signal: AbortSignal): Promise<boolean> {
      tryToRecord(() => journal.undoing(id, errorToJson(reason)));
      const touched = journal.steps(id).filter((entry) => entry.state !== "undone");
      let clean = true;
      for (const entry of touched.toReversed()) {
        clean = (await undoStep(entry.step, signal)) && clean;
      }
      return clean && tryToRecord(() => journal.finish(id, "undone", { error: errorToJson(reason) }));
    },

    /** True when the operation has passed its point of no return. */
    committed: (): boolean => isCommitted(journal, id, plan),

    /** True when a crash left open whether another node has passed the point of no return. */
    uncertain: (): boolean =>
      plan.commitsElsewhere === true &&
      journal.byId(id)?.state === "running" &&
      journal.steps(id).some((entry) => entry.step === plan.commit && entry.state === "started"),

    /** Title of the step that was started last. */
    currentStep: (): string => currentStep,

    /** The recorded reason of an unfinished undo. */
    reason: (): AppError => {
      const text = journal.byId(id)?.error;
      return text === undefined
        ? new AppError("cancelled", `cannot finish ${plan.operation.kind}: k8sd was stopped before it was complete`)
        : errorFromJson(text);
    },
  };
}
