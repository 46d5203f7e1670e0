import type { SecurityCheckResult } from "@k8sd/api-types";
import type { ExtraArguments } from "../../core/components/arguments.ts";
import type { NodeSpec } from "../../core/components/component.ts";
import type { Settings } from "./read-settings.ts";

/** A running component under examination. */
export interface Subject {
  readonly spec: NodeSpec;
  readonly name: string;
  readonly settings: Settings;
  /** Its arguments from this node's bootstrap or join file. */
  readonly ownArgs: ExtraArguments;
  readonly unitFile: string | undefined;
}

export interface Outcome extends Pick<SecurityCheckResult, "status" | "detail"> {
  readonly fix?: readonly string[];
}

export type Evaluate = (subject: Subject) => Outcome | Promise<Outcome>;

/** One recommendation of the benchmark. */
export type Check = readonly [id: string, kind: "scored" | "advice", title: string, evaluate: Evaluate];

/** Checks by the name of their component; "datastore" stands for etcd or k8s-datastore. */
export type Checks = Readonly<Record<string, readonly Check[]>>;

/** Adds a sentence to the detail of a failure, such as the price of its fix. */
export function withWarning(warning: string, evaluate: Evaluate): Evaluate {
  return async (subject) => {
    const outcome = await evaluate(subject);
    return outcome.status === "fail" ? { ...outcome, detail: `${outcome.detail}. ${warning}` } : outcome;
  };
}
