import { isDeepStrictEqual } from "node:util";
import type { ArchiveProgress } from "@k8sd/api-types";
import type { Datastore } from "@k8sd/datastore/client/datastore.ts";
import { createLedgerStore } from "../../core/ledger/store.ts";

/** An archive of container images that all nodes import. */
export interface ImageArchive {
  /** SHA-256 of the file, lower case hex. */
  readonly id: string;
  /** The file's name when it was imported. */
  readonly name: string;
  readonly bytes: number;
  readonly images: readonly string[];
}

interface StoredArchive extends ImageArchive {
  /** The import that added it. */
  readonly operation: string;
}

interface NodeReport {
  readonly id: string;
  readonly archives: Readonly<Record<string, ArchiveProgress>>;
}

const archivesPrefix = "k8sd/images/archives/";
const reportsPrefix = "k8sd/images/nodes/";

/** The image archives of the cluster, and how far each node is with them. */
export function createImageArchives(datastore: Pick<Datastore, "range" | "txn">) {
  const store = createLedgerStore(datastore);
  const stored = async (signal: AbortSignal) =>
    (await store.list<StoredArchive>(archivesPrefix, signal)).map(({ value }) => value);
  const remove = (ids: readonly string[], signal: AbortSignal): Promise<void> =>
    store.write(
      ids.map((id) => ({ key: archivesPrefix + id, value: undefined })),
      signal,
    );

  return {
    list: async (signal: AbortSignal): Promise<readonly ImageArchive[]> =>
      (await stored(signal)).map(({ id, name, bytes, images }) => ({ id, name, bytes, images })),

    /** Keeps archives that are there already. */
    add: async (archives: readonly ImageArchive[], operation: string, signal: AbortSignal): Promise<void> => {
      const known = new Set((await stored(signal)).map(({ id }) => id));
      const added = archives.filter(({ id }) => !known.has(id));
      if (added.length === 0) return;
      await store.write(
        added.map((archive) => ({ key: archivesPrefix + archive.id, value: { ...archive, operation } })),
        signal,
      );
    },

    /** Removes what an import has added. */
    undo: async (operation: string, signal: AbortSignal): Promise<void> => {
      const added = (await stored(signal)).filter((archive) => archive.operation === operation);
      if (added.length > 0)
        await remove(
          added.map(({ id }) => id),
          signal,
        );
    },

    remove,

    reports: async (signal: AbortSignal): Promise<ReadonlyMap<string, NodeReport["archives"]>> =>
      new Map((await store.list<NodeReport>(reportsPrefix, signal)).map(({ value }) => [value.id, value.archives])),

    /** Writes only a change, because each node reports again and again. */
    report: async (report: NodeReport, signal: AbortSignal): Promise<void> => {
      const key = reportsPrefix + report.id;
      const before = await store.read<NodeReport>(key, signal);
      // Undefined fields are not stored.
      const value: unknown = JSON.parse(JSON.stringify(report));
      if (isDeepStrictEqual(before?.value ?? { id: report.id, archives: {} }, value)) return;
      await store.write([{ key, value }], signal);
    },

    /** Deletes the reports of nodes that are no members any more. */
    forget: async (isMember: (id: string) => boolean, signal: AbortSignal): Promise<void> => {
      const keys = await store.keys(reportsPrefix, signal);
      const gone = keys.filter((key) => !isMember(key.slice(reportsPrefix.length)));
      if (gone.length > 0)
        await store.write(
          gone.map((key) => ({ key, value: undefined })),
          signal,
        );
    },
  };
}
