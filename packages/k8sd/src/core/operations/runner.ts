import { randomUUID } from "node:crypto";
import type { OperationEvent } from "@k8sd/api-types";
import { AppError, errorText, isKind } from "@k8sd/lib/app-error.ts";
import { sleep } from "@k8sd/lib/wait.ts";
import type { Logger } from "pino";
import type { Journal, JournaledOperation } from "../node-db/journal.ts";
import { deferredRun } from "./deferred.ts";
import { errorToJson, failureOf, timeoutError } from "./errors.ts";
import { createEventLog } from "./event-log.ts";
import { createExecution, isCommitted } from "./execution.ts";
import type { BoundaryHook } from "./fault-points.ts";
import type { Executor, Executors, Json, OperationKind, OperationType, Plan, Step, StoredForm } from "./plan.ts";
import { pastEvents, replay } from "./replay.ts";
import { readPlan, writePlan, writeSecret } from "./stored-plan.ts";

export interface OperationRun<Result = Json> {
  readonly id: string;
  /** All events from the first, also for late readers. */
  readonly events: AsyncIterable<OperationEvent>;
  /** Settles when the operation is done, or has failed and is undone. */
  readonly result: Promise<Result>;
}

export interface StartOptions<Secret> {
  /** Input that must not be stored with the plan. */
  readonly secret?: Secret;
  /** Time limit for the steps. Their undo has a limit of its own. */
  readonly timeoutMs: number;
}

export interface OperationDefinition<S extends Step, Input extends object, Secret> {
  readonly input: StoredForm<Input>;
  readonly executors: Executors<S, Input, Secret>;
}

export interface Runner {
  /** A second registration of a kind adds its steps to those of the first. */
  register<S extends Step, Input extends object, Secret>(
    type: OperationType<S, Input, Secret>,
    definition: OperationDefinition<S, Input, Secret>,
  ): void;
  /** Starts a plan, or returns the operation that an earlier call with the same request ID started. */
  start<S extends Step, Input extends object, Secret>(
    plan: Plan<S, Input, Secret>,
    options: StartOptions<Secret>,
  ): OperationRun;
  find(requestId: string): OperationRun | undefined;
  /** The events of an operation so far. */
  events(id: string): readonly OperationEvent[];
  list(): readonly JournaledOperation[];
  /** The operation that runs or is being undone. */
  current(): { readonly id: string; readonly kind: string } | undefined;
  /**
   * Ends operations of these kinds that have passed their point of no return, without undoing anything, because another
   * node finishes them or another operation replaces them. Otherwise they would be retried for ever and block all other
   * operations.
   */
  abandon(kinds: readonly OperationKind[], reason: AppError, only?: (input: object) => boolean): Promise<void>;
  /** Cancels and undoes an operation. Returns false when it does not run or has passed its point of no return. */
  cancel(id: string): boolean;
  /**
   * Undoes the latest finished operation of these kinds as part of another operation. Runs again after a crash in its
   * middle. Resolves to false when a step could not be undone.
   */
  undoCompleted(kinds: readonly OperationKind[], reason: AppError, context: UndoContext): Promise<boolean>;
  /** Finishes or undoes the operations that a crash interrupted, and resolves when all of them have ended. */
  recover(): Promise<void>;
  /** Interrupts the running operation; the next start resumes it. */
  stop(): Promise<void>;
}

export interface UndoContext {
  readonly signal: AbortSignal;
  readonly onEvent: (event: OperationEvent) => void;
}

export interface RunnerDeps {
  readonly journal: Journal;
  readonly log: Logger;
  readonly now: () => number;
  readonly boundary?: BoundaryHook;
  /** Throws when no operation of this kind may start now. */
  readonly admit?: (kind: OperationKind) => void;
  /** The control socket, for the command that cancels an operation. */
  readonly socket?: string;
}

/** Longer than the slowest undo (stopping every service by its own deadline). */
const undoTimeoutMs = 10 * 60_000;
const resumeAfterMs = 1_000;
const lookMs = 100;

/** A definition without its types; `register` has checked them. */
interface AnyDefinition {
  readonly input: StoredForm<object>;
  readonly executors: Readonly<Record<string, Executor<Step>>>;
}

interface Live {
  readonly run: OperationRun;
  readonly requestId: string;
  readonly kind: string;
  readonly abort: AbortController;
  readonly committed: () => boolean;
  readonly seen: () => readonly OperationEvent[];
}

class DaemonStopping extends Error {
  constructor() {
    super("k8sd is stopping");
  }
}

export function createRunner(deps: RunnerDeps): Runner {
  const { journal, log } = deps;
  const definitions = new Map<string, AnyDefinition>();
  const stopping = new AbortController();
  let live: Live | undefined;

  function cancelCommand(id: string): string {
    if (deps.socket === undefined) return "";
    return ` with 'curl --unix-socket ${deps.socket} -X DELETE http://localhost/1.0/k8sd/operations/${id}'`;
  }

  function definitionOf(kind: string): AnyDefinition {
    const definition = definitions.get(kind);
    if (definition === undefined) throw new Error(`operation ${kind} is not registered`);
    return definition;
  }

  function journaledPlan({ kind, plan }: JournaledOperation): Plan {
    return readPlan(plan, definitionOf(kind).input);
  }

  function launch(
    operation: { id: string; requestId: string },
    plan: Plan,
    timeoutMs: number,
    how: "new" | "resume",
  ): OperationRun {
    const { kind } = plan.operation;
    const events = createEventLog();
    const abort = new AbortController();
    const execution = createExecution({
      id: operation.id,
      plan,
      executors: definitionOf(kind).executors,
      journal,
      log,
      boundary: deps.boundary,
      emit: events.add,
      now: deps.now,
      timeoutMs,
    });

    async function carryOut(): Promise<Json> {
      const timeout = AbortSignal.timeout(timeoutMs);
      const signal = AbortSignal.any([abort.signal, timeout, stopping.signal]);
      const resumeBackward = how === "resume" && !execution.committed() && !execution.uncertain();
      try {
        if (resumeBackward) throw execution.reason();
        return await execution.forward(signal);
      } catch (error) {
        // The journal stays as it is, and the next start resumes the operation.
        if (stopping.signal.aborted)
          throw new AppError("unavailable", `cannot finish ${kind}: k8sd is stopping`, { cause: error });
        const step = execution.currentStep();
        // The cancellation explains the failure better than the interrupted call of the step.
        const cause = abort.signal.aborted && isKind(error, "cancelled") ? abort.signal.reason : error;
        const reason = timeout.aborted
          ? timeoutError(kind, timeoutMs, step, error)
          : failureOf(`finish ${kind} at ${JSON.stringify(step)}`, cause);
        if (execution.committed()) throw reason;
        const clean = await execution.backward(
          reason,
          AbortSignal.any([AbortSignal.timeout(undoTimeoutMs), stopping.signal]),
        );
        if (!clean) log.error({ operation: operation.id }, "Operation is not fully undone, retrying at the next start");
        throw reason;
      }
    }

    const result = carryOut().finally(() => {
      events.end();
      live = undefined;
    });
    // After a restart no caller waits for the result; the journal has the outcome.
    result.catch((error: unknown) => {
      log.info({ operation: operation.id, error: errorText(error) }, "Operation failed");
      if (execution.committed()) void resumeLater(operation, plan);
    });
    const run = {
      id: operation.id,
      events: { [Symbol.asyncIterator]: () => events.read()[Symbol.asyncIterator]() },
      result,
    };
    live = {
      run,
      requestId: operation.requestId,
      kind,
      abort,
      committed: execution.committed,
      seen: events.seen,
    };
    return run;
  }

  /** Continues an operation past its point of no return after its caller's timeout. */
  async function resumeLater(operation: { id: string; requestId: string }, plan: Plan): Promise<void> {
    await sleep(resumeAfterMs, stopping.signal).catch(() => {
      // The next start resumes the operation.
    });
    if (stopping.signal.aborted || live !== undefined) return;
    const isOver = journal.byId(operation.id)?.finishedAt !== undefined;
    if (!isOver) launch(operation, plan, undoTimeoutMs, "resume");
  }

  function find(requestId: string): OperationRun | undefined {
    if (live?.requestId === requestId) return live.run;
    const known = journal.byRequest(requestId);
    if (known?.state === "running") return deferredRun(known.id, untilResumed(known.id));
    return known && replay(known, journal);
  }

  /** After a restart, a client can ask for its operation before `recover` continues it. */
  async function untilResumed(id: string): Promise<OperationRun> {
    for (;;) {
      if (live?.run.id === id) return live.run;
      const known = journal.byId(id);
      if (known !== undefined && known.state !== "running") return replay(known, journal);
      await sleep(lookMs, stopping.signal);
    }
  }

  return {
    find,
    register: ({ kind }, definition) => {
      const { input, executors } = definition as unknown as AnyDefinition;
      definitions.set(kind, { input, executors: { ...definitions.get(kind)?.executors, ...executors } });
    },
    start: (plan, options) => {
      const known = find(plan.requestId);
      if (known !== undefined) return known;
      const { kind } = plan.operation;
      if (live !== undefined) {
        const article = /^[aeiou]/.test(live.kind) ? "an" : "a";
        throw new AppError("conflict", `cannot start ${kind}: ${article} ${live.kind} is under way`, {
          remedy: `Wait until operation ${live.run.id} ends, or cancel it${cancelCommand(live.run.id)}.`,
          retryable: true,
        });
      }
      const [left] = journal.unfinished();
      if (left !== undefined) {
        // Its remaining undo could remove what the new operation creates.
        launch(left, journaledPlan(left), undoTimeoutMs, "resume");
        throw new AppError("conflict", `cannot start ${kind}: an earlier ${left.kind} is not fully undone`, {
          remedy: "k8sd is retrying the undo now. Try again in a moment, and see the log of k8sd if the error stays.",
          retryable: true,
        });
      }
      deps.admit?.(kind);
      const id = randomUUID();
      const { requestId } = plan;
      try {
        journal.begin({
          id,
          requestId,
          kind,
          plan: writePlan(plan, definitionOf(kind).input),
          secret: writeSecret(options.secret),
        });
      } catch (error) {
        throw failureOf(`start ${kind}`, error);
      }
      return launch({ id, requestId }, plan as unknown as Plan, options.timeoutMs, "new");
    },
    events: (id) => {
      if (live?.run.id === id) return live.seen();
      const operation = journal.byId(id);
      return operation === undefined ? [] : pastEvents(operation, journal);
    },
    list: () => journal.latest(50),
    current: () => live && { id: live.run.id, kind: live.kind },
    abandon: async (kinds, reason, only = () => true) => {
      for (const operation of journal.unfinished()) {
        const plan = journaledPlan(operation);
        const isFinal = isCommitted(journal, operation.id, plan);
        if (!isFinal || !kinds.includes(plan.operation.kind) || !only(plan.input)) continue;
        journal.finish(operation.id, "undone", { error: errorToJson(reason) });
        if (live?.run.id !== operation.id) continue;
        live.abort.abort(reason);
        await live.run.result.catch(() => {
          // The run ends with `reason`.
        });
      }
    },
    cancel: (id) => {
      if (live?.run.id !== id || live.committed()) return false;
      live.abort.abort(new AppError("cancelled", `cannot finish ${live.kind}: it was cancelled`));
      return true;
    },
    undoCompleted: async (kinds, reason, { signal, onEvent }) => {
      const newest = journal.newest(kinds);
      if (newest === undefined) return true;
      const execution = createExecution({
        id: newest.id,
        plan: journaledPlan(newest),
        executors: definitionOf(newest.kind).executors,
        journal,
        log,
        boundary: undefined,
        emit: onEvent,
        now: deps.now,
        timeoutMs: undoTimeoutMs,
      });
      return await execution.backward(reason, signal);
    },
    recover: async () => {
      for (const operation of journal.unfinished()) {
        log.info(
          { operation: operation.id, kind: operation.kind, state: operation.state },
          "Resuming an interrupted operation",
        );
        // `start` may have resumed the operation already.
        const run =
          live?.run.id === operation.id
            ? live.run
            : launch(operation, journaledPlan(operation), undoTimeoutMs, "resume");
        await run.result.catch(() => {
          // Logged by `launch`; undoing an interrupted operation is the expected outcome.
        });
      }
    },
    stop: async () => {
      stopping.abort(new DaemonStopping());
      await live?.run.result.catch(() => {
        // The interruption is intended.
      });
    },
  };
}
