import { stat } from "node:fs/promises";
import { isAbsolute, join, normalize } from "node:path";
import { AppError, errorText, isMissingFile } from "@k8sd/lib/app-error.ts";
import { namesIn } from "@k8sd/lib/read-file.ts";
import { parseSnapshotHead, readSnapshotHeader, snapshotHeadBytes } from "./format/file.ts";
import type { SnapshotHeader } from "./format/header.ts";
import { createS3Store } from "./s3/client.ts";
import type { S3Options } from "./s3/request.ts";

const suffix = ".k8s-snapshot";

/** A snapshot in a directory or, with `store`, in the cluster's store. */
export interface SnapshotLocation {
  readonly directory: string;
  readonly store: boolean;
  readonly name: string;
}

export interface StoredSnapshot {
  readonly name: string;
  readonly path: string;
  readonly bytes: number;
  readonly header?: SnapshotHeader;
  /** Reason for the missing header. */
  readonly problem?: string;
}

/** The names sort by time. */
export function snapshotName(at: number, id: string): string {
  const time = new Date(at).toISOString().replaceAll(/[-:]|\.\d+/g, "");
  return `${time}-${id.slice(0, 8)}${suffix}`;
}

export function pathOf({ directory, name }: { readonly directory: string; readonly name: string }): string {
  return join(directory, name);
}

/** Rejects names that could lead to another directory. */
export function checkedName(name: string): string {
  if (/^[\w-][\w.-]*$/.test(name) && name.endsWith(suffix)) return name;
  throw new AppError("invalid", `cannot fetch ${JSON.stringify(name)}: it is not the name of a snapshot`, {
    remedy: "List the snapshots with 'k8s snapshot list --store'.",
  });
}

export function checkedDirectory(directory: string): string {
  if (isAbsolute(directory)) return normalize(directory);
  throw new AppError("invalid", `cannot keep snapshots in ${JSON.stringify(directory)}: it is not an absolute path`, {
    field: "--directory",
  });
}

/** Oldest first. */
export async function snapshotsIn(directory: string): Promise<readonly StoredSnapshot[]> {
  const names = (await namesIn(directory)).filter((name) => name.endsWith(suffix) && !name.startsWith("."));
  const found: StoredSnapshot[] = [];
  for (const name of names) {
    const snapshot = await storedSnapshot(join(directory, name), name);
    if (snapshot !== undefined) found.push(snapshot);
  }
  return found.sort(byAge);
}

/**
 * Returns the snapshots of an S3 store, the oldest first.
 * @param only name of the wanted snapshot; default: all
 */
export async function snapshotsInStore(
  options: S3Options,
  now: () => number,
  signal: AbortSignal,
  only?: string,
): Promise<readonly StoredSnapshot[]> {
  const store = createS3Store(options, { now });
  const objects = (await store.list(signal)).filter(
    ({ name }) => name.endsWith(suffix) && (only === undefined || name === only),
  );
  const found: StoredSnapshot[] = [];
  for (const { name, bytes } of objects) {
    const place = { name, path: storePath(options, name), bytes };
    try {
      const { content, sent = bytes } = await store.head(name, snapshotHeadBytes, signal);
      if (sent !== bytes) throw cutOff(bytes, sent);
      found.push({ ...place, header: await parseSnapshotHead(content) });
    } catch (error) {
      if (!(error instanceof AppError) || error.retryable || error.kind === "forbidden") throw error;
      // Another node has deleted the snapshot meanwhile.
      if (error.kind !== "not-found") found.push({ ...place, problem: errorText(error) });
    }
  }
  return found.sort(byAge);
}

/** Some stores keep the beginning of an interrupted upload. */
function cutOff(bytes: number, sent: number): AppError {
  return new AppError("invalid", `cannot open the snapshot: the store has ${bytes} bytes of ${sent}`, {
    remedy: "Use another snapshot.",
  });
}

export function storePath({ bucket, prefix }: Pick<S3Options, "bucket" | "prefix">, name: string): string {
  return `s3://${bucket}/${prefix}${name}`;
}

const byAge = (a: StoredSnapshot, b: StoredSnapshot): number => (a.header?.createdAt ?? 0) - (b.header?.createdAt ?? 0);

/** Undefined when the file has been deleted meanwhile. */
async function storedSnapshot(path: string, name: string): Promise<StoredSnapshot | undefined> {
  try {
    const { size: bytes } = await stat(path);
    return await readSnapshotHeader(path).then(
      (header) => ({ name, path, bytes, header }),
      (error: unknown) => ({ name, path, bytes, problem: errorText(error) }),
    );
  } catch (error) {
    if (isMissingFile(error)) return undefined;
    throw error;
  }
}
