import type { RecoveryRecord } from "../../../core/ledger/records.ts";
import type { LocalNode } from "../../../core/node/record.ts";
import { type Bare, type Json, operationType, type Plan } from "../../../core/operations/plan.ts";
import type { SuppliedPki } from "../../../core/pki/supplied.ts";
import { type BootstrapStep, planBootstrap } from "../../membership/bootstrap/plan.ts";
import { datastoreUsers, type ServicesSteps, startServices } from "../../recovery/plan.ts";

/** Facts for the steps of a restore. The snapshot's key is the operation's secret. */
export type RestoreFacts = {
  readonly path: string;
  /** First revision of the new datastore, above all revisions that clients may know. */
  readonly revision: number;
  readonly epoch: number;
  readonly recovery: Pick<RecoveryRecord, keyof RecoveryRecord>;
  readonly podSubnetIndex: number;
};

export interface RestoreInput {
  readonly nodeId: string;
  readonly clusterId: string;
  readonly before: LocalNode;
  readonly after: LocalNode;
  readonly facts: RestoreFacts;
  /** Directory for the node's current data. */
  readonly backup: string;
}

export type RestoreStep =
  | ServicesSteps
  | Bare<"set-aside">
  | Bare<"start-empty">
  | Bare<"load-snapshot">
  | Bare<"take-over">
  | Bare<"begin-epoch">;

/** Kept separately from the plan until the operation ends. */
export interface RestoreSecret {
  readonly key: string;
  /** Base64. */
  readonly sealKey: string;
}

export interface RebuildSecret extends RestoreSecret {
  readonly pki: SuppliedPki;
}

export const restoreOperation = operationType<RestoreStep, RestoreInput, RestoreSecret>("restore");

/**
 * Replaces the data of a control plane by a snapshot. Until the new epoch begins, the old data stays unchanged and
 * everything can be undone. After that the old data is a backup, and the next start continues the operation.
 */
export function planRestore(
  input: RestoreInput,
  result: Json,
  requestId: string,
): Plan<RestoreStep, RestoreInput, RestoreSecret> {
  const users = datastoreUsers(input.before);
  const engine = input.before.spec.datastore.engine === "etcd" ? "etcd" : "k8s-datastore";
  const steps: RestoreStep[] = [
    { kind: "stop-services", title: "Stop the datastore", args: { services: [engine, ...users] } },
    { kind: "set-aside", title: "Move the old data to a backup", args: null },
    { kind: "start-empty", title: `Start an empty ${engine}`, args: null },
    { kind: "load-snapshot", title: "Load and verify the snapshot", args: null },
    { kind: "take-over", title: `Record epoch ${input.facts.epoch}`, args: null },
    { kind: "begin-epoch", title: `Begin epoch ${input.facts.epoch}`, args: null },
    ...startServices(users),
    { kind: "resume-member", title: "Resume", args: null },
  ];
  return {
    operation: restoreOperation,
    requestId,
    input,
    steps,
    commit: steps.findIndex(({ kind }) => kind === "begin-epoch"),
    result,
  };
}

interface WithFacts<K extends string> {
  readonly kind: K;
  readonly title: string;
  readonly args: { readonly facts: RestoreFacts };
}

/** Steps that replace bootstrap steps when restoring from a snapshot. */
export type RebuildStep = WithFacts<"bring-certificates"> | WithFacts<"make-datastore"> | WithFacts<"bring-data">;

/** Journaled as a bootstrap, so that a leave undoes it in the same way. */
export const rebuildOperation = operationType<BootstrapStep | RebuildStep, LocalNode, RebuildSecret>("bootstrap");
/** The steps that a rebuild adds to those of a bootstrap. */
export const rebuildSteps = operationType<RebuildStep, LocalNode, RebuildSecret>("bootstrap");

/**
 * Makes a new machine the only control plane of a cluster in a snapshot: a bootstrap with the CAs and data of the
 * snapshot. A leave undoes it like any other bootstrap.
 */
export function planRebuild(
  input: LocalNode,
  facts: RestoreFacts,
  result: Json,
  requestId: string,
): Plan<BootstrapStep | RebuildStep, LocalNode, RebuildSecret> {
  const args = { facts };
  const plan = planBootstrap(input, requestId);
  const steps = plan.steps.flatMap((step): readonly (BootstrapStep | RebuildStep)[] => {
    switch (step.kind) {
      case "write-certificates":
        return [{ kind: "bring-certificates", title: "Write the snapshot's certificates and new ones", args }];
      case "install-services":
        return [step, { kind: "make-datastore", title: "Create an empty datastore", args }];
      case "record-cluster":
        return [{ kind: "bring-data", title: "Load and verify the snapshot", args }];
      default:
        return [step];
    }
  });
  return { ...plan, operation: rebuildOperation, steps, commit: steps.length - 1, result };
}
