import { join } from "node:path";
import { type Bare, operationType, type Plan } from "../../core/operations/plan.ts";

export interface ImportInput {
  readonly id: string;
  /** Absolute paths of the archives. */
  readonly paths: readonly string[];
  /** Replaces the file's name. */
  readonly name?: string | undefined;
}

export type ImportStep = Bare<"read-archives"> | Bare<"copy-archives"> | Bare<"share-archives">;

export const importImagesOperation = operationType<ImportStep, ImportInput>("import-images");

/** Place of a shared archive on every node, named after its content. */
export const sharedPath = (directory: string, id: string): string => join(directory, `${id}.tar`);
/** The unfinished copy of a file on this node. */
export const copyPath = (directory: string, id: string): string => join(directory, `.${id}.copy`);
/** The unfinished copy from another node, which the next attempt continues. */
export const partPath = (directory: string, id: string): string => join(directory, `.${id}.part`);

/** Matches the names of all three. Other files in the directory are not k8sd's. */
export const sharedFileName = /^\.?[0-9a-f]{64}\.(tar|copy|part)$/;

/** Afterwards the ledger has the archives, and every node fetches and imports them, also those that join later. */
export function planImport(input: ImportInput, requestId: string): Plan<ImportStep, ImportInput, undefined> {
  return {
    operation: importImagesOperation,
    requestId,
    input,
    steps: [
      { kind: "read-archives", title: "Read the archives and check free disk space", args: null },
      { kind: "copy-archives", title: "Copy the archives", args: null },
      { kind: "share-archives", title: "Offer them to all nodes", args: null },
    ],
    commit: 2,
    commitsElsewhere: true,
    result: {},
  };
}
