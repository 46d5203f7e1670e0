export type Json = null | boolean | number | string | readonly Json[] | { readonly [key: string]: Json | undefined };

/**
 * One change, as data. Its arguments hold no secrets: the journal keeps those separately and deletes them at the end.
 */
export interface Step {
  readonly kind: string;
  /** Shown to users while the step runs, for example "Write certificates". */
  readonly title: string;
  readonly args: Json;
}

/** A step without arguments of its own. */
export interface Bare<K extends string> extends Step {
  readonly kind: K;
  readonly args: null;
}

export type OperationKind =
  | "bootstrap"
  | "join"
  | "remove"
  | "leave"
  | "stop"
  | "start"
  | "recover"
  | "rejoin"
  | "set-address"
  | "configure"
  | "update"
  | "migrate"
  | "snapshot"
  | "fetch-snapshot"
  | "restore"
  | "import-images"
  | "purge"
  | "connect-ceph"
  | "erase-plain-text"
  | "upgrade";

/**
 * A kind of operation with the types of its steps, input and secret. Plans and executors refer to it, so the compiler
 * checks that they match.
 */
export interface OperationType<S extends Step = Step, Input extends object = object, Secret = unknown> {
  readonly kind: OperationKind;
  /** Never set; carries the types. */
  readonly types?: { readonly step: S; readonly input: Input; readonly secret: Secret };
}

export function operationType<S extends Step, Input extends object, Secret = undefined>(
  kind: OperationKind,
): OperationType<S, Input, Secret> {
  return { kind };
}

/** A change as a list of steps. It can be finished or undone from any point, also by a later process. */
export interface Plan<S extends Step = Step, Input extends object = object, Secret = unknown> {
  readonly operation: OperationType<S, Input, Secret>;
  /** Starting a plan again with the same ID returns the same operation. */
  readonly requestId: string;
  /** Data that all steps use, for example the future node record. The journal keeps it, so it holds no secrets. */
  readonly input: Input;
  readonly steps: readonly S[];
  /** Index of the point of no return: a failure or crash before this step is done undoes everything, one after it resumes. */
  readonly commit: number;
  /**
   * True when another node passes the point of no return first, during the commit step. After a crash in that step only
   * the other node knows the outcome, so the step runs again. If it fails, everything is undone.
   */
  readonly commitsElsewhere?: true;
  /** Returned to the caller when all steps are done. */
  readonly result: Json;
}

export interface StepContext<Input = unknown, Secret = unknown> {
  /** Aborted when the operation is cancelled or out of time, or the daemon stops. */
  readonly signal: AbortSignal;
  /** How long a step may wait for one program: two thirds of the operation's time, so that there is time left to explain and undo. */
  readonly patienceMs: number;
  progress(progress: { readonly done: number; readonly of: number; readonly note?: string }): void;
  /** Adds a note on the step's outcome to its last event. */
  conclude(note: string): void;
  /** Adds to the operation's result. Durable when it returns. */
  add(result: Readonly<Record<string, Json>>): void;
  /** Everything that `add` has recorded, also before a restart. */
  added(): Readonly<Record<string, Json | undefined>>;
  /** The value that `remember` recorded for this step, also before a restart. */
  readonly note: Json | undefined;
  /** Records what the undo of this step needs, before the step changes anything. Durable when it returns. */
  remember(note: Json): void;
  /**
   * Writes to node.db and records the step as done in one transaction, so the point of no return and the changes it
   * makes final cannot come apart.
   */
  commit(write: () => void): void;
  /** The plan's shared input. */
  readonly input: Input;
  /** The operation's secret input. It is deleted when the operation ends, so a later undo has none. */
  readonly secret: Secret;
}

export interface Executor<S extends Step, Input = unknown, Secret = unknown> {
  /** Idempotent: runs again after a crash in its middle. */
  run(step: S, context: StepContext<Input, Secret>): Promise<void>;
  /** Idempotent, also after an unfinished `run`. Absent when there is nothing to undo. */
  undo?(step: S, context: StepContext<Input, Secret | undefined>): Promise<void>;
}

/** One executor for each kind of step. */
export type Executors<S extends Step, Input = unknown, Secret = unknown> = {
  readonly [K in S["kind"]]: Executor<Extract<S, { readonly kind: K }>, Input, Secret>;
};

/** Converts an operation's input for the journal. Also reads input that an earlier version wrote. */
export interface StoredForm<T> {
  read(stored: unknown): T;
  write(value: T): object;
}

/** For input that is stored unchanged. */
export function storedAsIs<T extends object>(): StoredForm<T> {
  return { read: (stored) => stored as T, write: (value) => value };
}
