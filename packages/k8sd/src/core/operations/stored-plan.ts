import type { Json, OperationKind, Plan, Step, StoredForm } from "./plan.ts";

/** The journal's form of a plan. */
export interface StoredPlan {
  readonly operation: OperationKind;
  readonly requestId: string;
  readonly input: unknown;
  readonly steps: readonly Step[];
  readonly commit: number;
  readonly commitsElsewhere?: true;
  readonly result: Json;
}

export function readPlan(text: string, input: StoredForm<object>): Plan {
  const stored = JSON.parse(text) as StoredPlan;
  return { ...stored, operation: { kind: stored.operation }, input: input.read(stored.input) };
}

export function writePlan<S extends Step, Input extends object, Secret>(
  plan: Plan<S, Input, Secret>,
  input: StoredForm<Input>,
): string {
  const stored: StoredPlan = { ...plan, operation: plan.operation.kind, input: input.write(plan.input) };
  return JSON.stringify(stored);
}

export function writeSecret(secret: unknown): string | undefined {
  return secret === undefined ? undefined : JSON.stringify(secret);
}

/** k8sd 0.1 stored secrets that are strings without quotes. */
export function readSecret(text: string | undefined): unknown {
  if (text === undefined) return undefined;
  try {
    return JSON.parse(text);
  } catch {
    return text;
  }
}
