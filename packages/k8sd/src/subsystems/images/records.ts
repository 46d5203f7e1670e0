import { isDeepStrictEqual } from "node:util";
import type { ArchiveProgress } from "@k8sd/api-types";
import type { Datastore } from "@k8sd/datastore/client/datastore.ts";
import { createLedgerStore, type Write } from "../../core/ledger/store.ts";
import { currentProgress } from "./progress.ts";

/** An archive of container images that all nodes import. */
export interface ImageArchive {
  /** SHA-256 of the file, lower case hex. */
  readonly id: string;
  /** The file's name when it was imported. */
  readonly name: string;
  readonly bytes: number;
  readonly images: readonly string[];
  /** Absent, like the time, when an earlier release imported it. */
  readonly architectures?: readonly string[] | undefined;
  /** Milliseconds since the Unix epoch. For each image name, the archive with the latest time wins. */
  readonly importedAt?: number;
}

interface StoredArchive extends ImageArchive {
  /** The import that added it. */
  readonly operation: string;
  /** The record that this import replaced, for its undo. */
  readonly before?: StoredArchive | undefined;
}

interface NodeReport {
  readonly id: string;
  readonly archives: Readonly<Record<string, ArchiveProgress>>;
}

export const archivesPrefix = "k8sd/images/archives/";
const reportsPrefix = "k8sd/images/nodes/";

/**
 * Returns the archive's images that later archives replace, for all of its architectures.
 * @param all the earliest import first
 */
export function replacedImages(archive: ImageArchive, all: readonly ImageArchive[]): readonly string[] {
  const later = all.slice(all.indexOf(archive) + 1);
  return archive.images.filter((image) => {
    const others = later.filter(({ images }) => images.includes(image));
    const covered = others.flatMap(({ architectures = [] }) => architectures);
    return others.length > 0 && (archive.architectures ?? []).every((each) => covered.includes(each));
  });
}

/** An archive of unknown architectures may be the only one that some nodes can run. */
export function isSuperseded(archive: ImageArchive, all: readonly ImageArchive[]): boolean {
  return (archive.architectures ?? []).length > 0 && replacedImages(archive, all).length === archive.images.length;
}

/** The image archives of the cluster, and how far each node is with them. */
export function createImageArchives(datastore: Pick<Datastore, "range" | "txn">) {
  const store = createLedgerStore(datastore);
  /** The earliest import first. Earlier releases recorded no time, so the order of their writes decides. */
  const stored = async (signal: AbortSignal) =>
    (await store.list<StoredArchive>(archivesPrefix, signal)).toSorted(
      (a, b) => (a.value.importedAt ?? 0) - (b.value.importedAt ?? 0) || a.revision - b.revision,
    );
  const writeOf = (id: string, value: StoredArchive | undefined): Write => ({ key: archivesPrefix + id, value });

  return {
    /** The earliest import first. */
    list: async (signal: AbortSignal): Promise<readonly ImageArchive[]> =>
      (await stored(signal)).map(({ value: { operation: _operation, before: _before, ...archive } }) => archive),

    /** Makes the archives the latest ones, in their order, also those that are there already. Idempotent. */
    add: async (
      archives: readonly ImageArchive[],
      { operation, now }: { readonly operation: string; readonly now: number },
      signal: AbortSignal,
    ): Promise<void> => {
      const known = (await stored(signal)).map(({ value }) => value);
      if (known.some((archive) => archive.operation === operation)) return;
      // Later than all others, also when the clocks of the control planes differ.
      const first = Math.max(now, (known.at(-1)?.importedAt ?? 0) + 1);
      const added = archives.map((archive, index): StoredArchive => {
        const earlier = known.find(({ id }) => id === archive.id);
        const before = earlier && { ...earlier, before: undefined };
        return { ...archive, importedAt: first + index, operation, before };
      });
      // A transaction cannot write a key twice, and two files may be equal.
      const byId = new Map(added.map((archive) => [archive.id, writeOf(archive.id, archive)]));
      await store.write([...byId.values()], signal);
    },

    /** Takes back what an import has added or made the latest. */
    undo: async (operation: string, signal: AbortSignal): Promise<void> => {
      const added = (await stored(signal)).filter(({ value }) => value.operation === operation);
      if (added.length > 0)
        await store.write(
          added.map(({ value }) => writeOf(value.id, value.before)),
          signal,
        );
    },

    remove: (id: string, signal: AbortSignal): Promise<void> => store.write([writeOf(id, undefined)], signal),

    /** Removes the archives whose images are all in later ones that a node has imported. */
    removeSuperseded: async (signal: AbortSignal): Promise<void> => {
      const [all, reports] = await Promise.all([stored(signal), store.list<NodeReport>(reportsPrefix, signal)]);
      const isImported = (archive: ImageArchive): boolean =>
        reports.some(({ value }) => currentProgress(archive, value.archives[archive.id])?.state === "imported");
      for (const seen of all) {
        const usable = all.map(({ value }) => value).filter((each) => each === seen.value || isImported(each));
        if (!isSuperseded(seen.value, usable)) continue;
        const write = writeOf(seen.value.id, undefined);
        // The guard spares an archive that another control plane has just imported again.
        await store.swap([{ key: write.key, seen }], [write], signal);
      }
    },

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
