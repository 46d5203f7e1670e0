import { type Bare, operationType, type Plan } from "../../core/operations/plan.ts";
import type { SnapshotOrigin } from "./format/header.ts";

export interface SaveInput {
  /** ID of the snapshot. */
  readonly id: string;
  /** Directory of the file; with `store` only until the upload. */
  readonly directory: string;
  /** True for the cluster's S3-compatible store. */
  readonly store: boolean;
  readonly name: string;
  readonly createdAt: number;
  /** Number of snapshots to keep; 0 for all. */
  readonly keep: number;
  /** Absent in the journal of an earlier release. */
  readonly origin?: SnapshotOrigin | undefined;
  /** Free disk space that the save must leave. */
  readonly reserveBytes?: number | undefined;
  /** True to encrypt with the directory's own key, because the cluster has none. */
  readonly localKey?: boolean;
}

export type SaveStep =
  | Bare<"look-for-room">
  | Bare<"write-snapshot">
  | Bare<"try-restore">
  | Bare<"upload">
  | Bare<"put-in-place">
  | Bare<"remove-outdated">;

export const saveSnapshotOperation = operationType<SaveStep, SaveInput>("snapshot");

/** The file gets its name after a successful test restore. Before that, an undo removes it completely. */
export function planSave(input: SaveInput, requestId: string): Plan<SaveStep, SaveInput, undefined> {
  const steps: readonly SaveStep[] = [
    { kind: "look-for-room", title: "Check free disk space", args: null },
    { kind: "write-snapshot", title: "Write the snapshot", args: null },
    { kind: "try-restore", title: "Test the snapshot with a restore", args: null },
    ...(input.store ? [{ kind: "upload", title: "Upload the snapshot", args: null } as const] : []),
    { kind: "put-in-place", title: input.store ? "Keep the upload" : "Put the snapshot in place", args: null },
    { kind: "remove-outdated", title: "Remove outdated snapshots", args: null },
  ];
  return {
    operation: saveSnapshotOperation,
    requestId,
    input,
    steps,
    commit: steps.findIndex(({ kind }) => kind === "put-in-place"),
    result: { directory: input.directory, store: input.store, name: input.name },
  };
}
