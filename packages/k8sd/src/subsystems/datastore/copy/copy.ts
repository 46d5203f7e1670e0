import { bulkCallOptions } from "@k8sd/datastore/client/calls.ts";
import type { Datastore, Revision } from "@k8sd/datastore/client/datastore.ts";
import { AppError } from "@k8sd/lib/app-error.ts";
import { allKeys, writeBatch } from "./batches.ts";
import { type ChangeLog, followChanges } from "./change-log.ts";
import { copyKeys } from "./copy-keys.ts";
import { createDigests, type Digests, listKeys } from "./digests.ts";
import { requireSameContent } from "./fingerprint.ts";
import { attachLeases, copyLeases } from "./leases.ts";
import { raiseRevision, refuseOvertaken } from "./revision.ts";
import type { StoreAccess } from "./store-access.ts";

export interface CopyOptions {
  readonly source: StoreAccess;
  /** Empty. A revision far above the source's saves the writes that would raise it. */
  readonly target: StoreAccess;
  readonly signal: AbortSignal;
  /** Revisions that the source may use during the copy. Default 100,000. */
  readonly margin?: number;
  readonly progress?: (copied: number, total: number) => void;
}

export interface CopyReport {
  readonly keys: number;
  readonly leases: number;
  /** SHA-256 of all keys, the SHA-256 of their values, and their leases. */
  readonly hash: string;
  /** The source's last revision; all keys of the target have higher ones. */
  readonly sourceRevision: Revision;
  /** Older revisions are compacted. */
  readonly targetRevision: Revision;
  /** Duration of `finish`. */
  readonly finishMs: number;
}

/** A copy that follows the changes of its source. */
export interface Copy extends AsyncDisposable {
  /**
   * To be called after writes to the source have stopped. Resolves when the target is complete and verified.
   * @param moved the source's new address, if it has changed
   */
  finish(moved?: StoreAccess): Promise<CopyReport>;
}

const defaultMargin = 100_000;
/** With more writes than these rounds can follow, the rest is copied while writes are paused. */
const followRounds = 20;

/** Resolves when the target has almost caught up with the source, which stays in service. Dispose it to stop following. */
export async function startCopy(options: CopyOptions): Promise<Copy> {
  const { source, target } = options;
  const over = new AbortController();
  const signal = AbortSignal.any([options.signal, over.signal]);
  try {
    await refuseContent(target.data, signal);
    const started = await revisionOf(source.data, signal);
    await raiseRevision(target.data, started + (options.margin ?? defaultMargin), signal);
    const floor = await revisionOf(target.data, signal);
    // The log contains all changes from here on, so the keys need not be read at a single revision.
    const log = followChanges(source.data, started, signal);
    await load(options, signal);
    await catchUp(source.data, target.data, log, signal);
    // Reads the values now, so that only later changes are left to compare while writes are paused.
    const known = { source: createDigests(), target: createDigests() };
    await Promise.all([known.source.learn(source.data, signal), known.target.learn(target.data, signal)]);
    await catchUp(source.data, target.data, log, signal);
    return {
      finish: (moved = source) => finish({ source: moved, target, log, floor, known, signal }),
      async [Symbol.asyncDispose]() {
        over.abort();
      },
    };
  } catch (error) {
    over.abort();
    throw error;
  }
}

interface Running {
  readonly source: StoreAccess;
  readonly target: StoreAccess;
  readonly log: ChangeLog;
  readonly floor: Revision;
  readonly known: { readonly source: Digests; readonly target: Digests };
  readonly signal: AbortSignal;
}

async function finish({ source, target, log, floor, known, signal }: Running): Promise<CopyReport> {
  const startedAt = performance.now();
  const last = await revisionOf(source.data, signal);
  refuseOvertaken(last, floor);
  // Changes that had not arrived when the source moved are read from its new address.
  await drain(log, target.data, signal);
  if (log.seen() < last) await follow(followChanges(source.data, log.seen(), signal), target.data, last, signal);
  const leases = await copyLeases(source, target, signal);
  const listed = await listKeys(source.data, last, signal);
  await attachLeases(listed, leases, target.data, signal);
  const { keys, hash } = await requireSameContent(
    known.source.contentOf(source.data, listed, last, signal),
    listKeys(target.data, 0, signal).then((copied) => known.target.contentOf(target.data, copied, 0, signal)),
  );
  const targetRevision = await revisionOf(target.data, signal);
  // A target without new writes is compacted at this revision already, and would refuse.
  if (targetRevision > floor) await target.data.compact(targetRevision, bulkCallOptions(signal));
  const finishMs = Math.round(performance.now() - startedAt);
  return { keys, leases: leases.granted(), hash, sourceRevision: last, targetRevision, finishMs };
}

async function load({ source, target, progress }: CopyOptions, signal: AbortSignal): Promise<void> {
  const found = await listKeys(source.data, 0, signal);
  await copyKeys(found, { source: source.data, target: target.data, revision: 0, signal, progress });
}

/** Follows the source until few changes are missing. */
async function catchUp(source: Datastore, target: Datastore, log: ChangeLog, signal: AbortSignal): Promise<void> {
  for (let round = 0; round < followRounds; round++) {
    await follow(log, target, await revisionOf(source, signal), signal);
    if ((await revisionOf(source, signal)) - log.seen() < 100) return;
  }
}

/** Applies changes until the target has all of them up to a revision. */
async function follow(log: ChangeLog, target: Datastore, upTo: Revision, signal: AbortSignal): Promise<void> {
  for (;;) {
    await drain(log, target, signal);
    if (log.seen() >= upTo) return;
    await orTimeout(log.changed());
  }
}

async function drain(log: ChangeLog, target: Datastore, signal: AbortSignal): Promise<void> {
  while (log.size() > 0) await writeBatch(target, log.take(), signal);
}

const quietMs = 30_000;

/** Changes arrive immediately, so silence means that the source does not answer. */
async function orTimeout(change: Promise<void>): Promise<void> {
  let timer: NodeJS.Timeout | undefined;
  const late = new Promise<never>((_, reject) => {
    const text = "cannot copy the datastore: its changes do not arrive";
    timer = setTimeout(() => reject(new AppError("timeout", text, { remedy: "check the datastore's load" })), quietMs);
  });
  try {
    await Promise.race([change, late]);
  } finally {
    clearTimeout(timer);
  }
}

async function refuseContent(target: Datastore, signal: AbortSignal): Promise<void> {
  const { count } = await target.range(allKeys, { limit: 1, keysOnly: true, ...bulkCallOptions(signal) });
  if (count === 0) return;
  throw new AppError("conflict", `cannot copy to the datastore: it already contains ${count} keys`, {
    remedy: "name an empty datastore; nothing is overwritten",
  });
}

async function revisionOf(store: Datastore, signal: AbortSignal): Promise<Revision> {
  return (await store.range(allKeys, { countOnly: true, ...bulkCallOptions(signal) })).revision;
}
