import { rm } from "node:fs/promises";
import type { SnapshotOrigin } from "./format/header.ts";
import { type StoredSnapshot, snapshotName, snapshotsIn, snapshotsInStore } from "./list.ts";
import { createS3Store } from "./s3/client.ts";
import type { S3Deps, S3Options } from "./s3/request.ts";

export interface Retention {
  readonly clusterId: string;
  /** Only snapshots of this origin and destination count. */
  readonly origin: SnapshotOrigin;
  readonly store: boolean;
  /** Number of snapshots that stay; 0: all. */
  readonly keep: number;
  /** Name of the snapshot that was just saved. It counts as the newest, because the nodes' clocks may differ. */
  readonly saved?: string;
}

/** Deletes the outdated snapshots of a directory. */
export async function removeOutdatedFiles(directory: string, retention: Retention): Promise<void> {
  const all = outdated(await snapshotsIn(directory), retention);
  await removeEach(all, ({ path }) => rm(path));
}

/** Deletes the outdated snapshots of an S3 store. */
export async function removeOutdatedObjects(
  options: S3Options,
  retention: Retention,
  deps: S3Deps,
  signal: AbortSignal,
): Promise<void> {
  const store = createS3Store(options, deps);
  const all = await snapshotsInStore(options, deps.now, signal);
  await removeEach(outdated(all, retention), ({ name }) => store.remove(name, signal));
}

/** A snapshot that cannot be deleted, for example a locked one, must not prevent the deletion of the others. */
export async function removeEach<S>(snapshots: readonly S[], remove: (snapshot: S) => Promise<void>): Promise<void> {
  const failures: unknown[] = [];
  for (const snapshot of snapshots) await remove(snapshot).catch((error: unknown) => failures.push(error));
  if (failures.length > 0) throw failures[0];
}

/**
 * Returns the snapshots of one series except the newest `keep`. A file that was renamed or downloaded, or whose origin is
 * unknown, belongs to no series.
 */
export function outdated(
  snapshots: readonly StoredSnapshot[],
  { clusterId, origin, store, keep, saved }: Retention,
): readonly StoredSnapshot[] {
  const own = snapshots
    .filter(
      ({ name, header }) =>
        header?.cluster.id === clusterId &&
        header.origin === origin &&
        header.store === store &&
        name === snapshotName(header.createdAt, header.id),
    )
    .sort(
      (a, b) =>
        Number(b.name === saved) - Number(a.name === saved) || (b.header?.createdAt ?? 0) - (a.header?.createdAt ?? 0),
    );
  return keep === 0 ? [] : own.slice(keep);
}
