import { join } from "node:path";
import { type Bare, operationType, type Plan } from "../../core/operations/plan.ts";
import type { S3Options } from "./s3/request.ts";

/** The store's address belongs to the operation's secret, because it includes the credentials. */
export interface FetchInput {
  readonly directory: string;
  readonly name: string;
}

export type FetchStep = Bare<"find-snapshot"> | Bare<"fetch-content"> | Bare<"check-content"> | Bare<"name-file">;

/** The part of an interrupted download, which the next fetch continues. */
export const partOf = ({ directory, name }: FetchInput): string => join(directory, `.${name}.part`);

export const fetchSnapshotOperation = operationType<FetchStep, FetchInput, S3Options>("fetch-snapshot");

/** The file is hidden until its checksum is verified. */
export function planFetch(input: FetchInput, requestId: string): Plan<FetchStep, FetchInput, S3Options> {
  return {
    operation: fetchSnapshotOperation,
    requestId,
    input,
    steps: [
      { kind: "find-snapshot", title: "Find the snapshot and check free disk space", args: null },
      { kind: "fetch-content", title: "Fetch the snapshot", args: null },
      { kind: "check-content", title: "Verify the checksum", args: null },
      { kind: "name-file", title: "Put the snapshot in place", args: null },
    ],
    commit: 3,
    result: { directory: input.directory, store: false, name: input.name },
  };
}
