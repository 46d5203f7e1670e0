import type { DatastoreSpec } from "../../../core/components/component.ts";
import { type Bare, operationType, type Plan } from "../../../core/operations/plan.ts";

export type EraseStep = Bare<"compact"> | Bare<"vacuum"> | Bare<"defragment"> | Bare<"replace-wal">;

export const eraseOperation = operationType<EraseStep, object>("erase-plain-text");

const compact: EraseStep = { kind: "compact", title: "Delete the earlier versions of all objects", args: null };
const defragment: EraseStep = { kind: "defragment", title: "Defragment the datastore", args: null };

const stepsOf: Readonly<Record<DatastoreSpec["engine"], readonly EraseStep[]>> = {
  sqlite: [compact, { kind: "vacuum", title: "Restart k8s-datastore with a rebuilt file", args: null }],
  etcd: [compact, defragment, { kind: "replace-wal", title: "Replace the WAL of etcd", args: null }],
  postgres: [compact, defragment],
  // Other clients may need its history.
  external: [],
};

/**
 * Removes the Secrets from before their encryption from the files of this node's datastore. No step changes current data, so none has
 * an undo, and an interrupted operation is started again.
 */
export function planErase(engine: DatastoreSpec["engine"], requestId: string): Plan<EraseStep, object, undefined> {
  const steps = stepsOf[engine];
  return { operation: eraseOperation, requestId, input: {}, steps, commit: steps.length - 1, result: null };
}
