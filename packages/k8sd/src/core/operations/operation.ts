import type { OperationKind, OperationType, Step } from "./plan.ts";
import type { OperationDefinition, Runner } from "./runner.ts";

/** An operation's type with its stored input and executors. */
export interface Operation {
  readonly kind: OperationKind;
  /** True when it needs the running member. The others change or replace the member, which waits for them after a restart. */
  readonly usesMember: boolean;
  register(runner: Pick<Runner, "register">): void;
}

export function operation<S extends Step, Input extends object, Secret>(
  type: OperationType<S, Input, Secret>,
  { usesMember = false, ...definition }: OperationDefinition<S, Input, Secret> & { readonly usesMember?: boolean },
): Operation {
  return { kind: type.kind, usesMember, register: (runner) => runner.register(type, definition) };
}
