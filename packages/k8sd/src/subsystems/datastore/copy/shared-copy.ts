import { bulkCallOptions, readRevision } from "@k8sd/datastore/client/calls.ts";
import type { Datastore, Revision } from "@k8sd/datastore/client/datastore.ts";
import { isCompacted } from "@k8sd/datastore/client/errors.ts";
import { AppError, isKind } from "@k8sd/lib/app-error.ts";
import { neededPrefixes } from "../../../core/datastore/external/etcd.ts";
import { keyName, prefixSpans, writeAll } from "./batches.ts";
import { claimKey, claimWrite } from "./claim.ts";
import type { Copy, CopyReport } from "./copy.ts";
import { copyKeys } from "./copy-keys.ts";
import { createDigests, type Digests, type ListedKey, listKeys } from "./digests.ts";
import { requireSameContent } from "./fingerprint.ts";
import { attachLeases, copyLeases, type LeaseCopier } from "./leases.ts";
import { raiseRevision, refuseOvertaken } from "./revision.ts";
import type { StoreAccess } from "./store-access.ts";

export interface SharedCopyOptions {
  readonly source: StoreAccess;
  /** Empty below our prefixes. */
  readonly target: StoreAccess;
  /** Which of the two is an external etcd, possibly with data of others. */
  readonly shared: "source" | "target";
  /** The migration that claimed a shared target. */
  readonly claimant: string;
  readonly signal: AbortSignal;
  /** Revisions that the source may use during the copy. Default 25,000. */
  readonly margin?: number;
  readonly progress?: (done: number, total: number, of: "keys" | "revisions") => void;
}

/** Each one costs a write to a shared target, some ten seconds in total. */
const defaultMargin = 25_000;
/** With more writes than these rounds can follow, the rest is copied while writes are paused. */
const followRounds = 20;
const nearlyEqual = 100;

/** The cluster's own keys. */
const spans = prefixSpans(neededPrefixes);

/**
 * Copies the cluster's keys from or to an external etcd. Reads the source repeatedly instead of watching it: progress is only
 * reported for a watch of all keys, which the client certificate may not allow.
 */
export async function startSharedCopy(options: SharedCopyOptions): Promise<Copy> {
  const { source, target, signal, claimant } = options;
  if (options.shared === "target") {
    const to = (await readRevision(source.data, signal)) + (options.margin ?? defaultMargin);
    const told = (done: number, of: number): void => options.progress?.(done, of, "revisions");
    await raiseRevision(target.data, to, signal, claimWrite(claimant), told);
  }
  const floor = await readRevision(target.data, signal);
  const follower = createFollower(options);
  const catchUp = async (): Promise<void> => {
    for (let round = 0; round < followRounds; round++) if ((await follower.round(signal)) < nearlyEqual) return;
  };
  await catchUp();
  // Reads the values now, so that only later changes are left to compare while writes are paused.
  const known = { source: createDigests(spans), target: createDigests(spans) };
  await Promise.all([known.source.learn(source.data, signal), known.target.learn(target.data, signal)]);
  await catchUp();
  return {
    finish: (moved = source) => finish({ ...options, source: moved }, { follower, floor, known }),
    async [Symbol.asyncDispose]() {
      // Nothing runs between the calls.
    },
  };
}

/** Copies the keys that changed since the last round, in the order of their latest changes. */
function createFollower({ source: first, target, progress }: SharedCopyOptions) {
  let known: ReadonlyMap<string, ListedKey> = new Map();
  let since = 0;

  /** @param revision the source's revision; 0: the current one */
  async function copyChanges(
    found: readonly ListedKey[],
    source: StoreAccess,
    revision: Revision,
    signal: AbortSignal,
  ) {
    const names = new Map(found.map((one) => [keyName(one.key), one]));
    const gone = [...known].flatMap(([name, { key }]) => (names.has(name) ? [] : [{ key, value: undefined }]));
    const changed = found.filter(({ modRevision }) => modRevision > since);
    await writeAll(target.data, gone, signal);
    const told = since === 0 ? (done: number, of: number): void => progress?.(done, of, "keys") : undefined;
    await copyKeys(changed, { source: source.data, target: target.data, revision, signal, progress: told });
    known = names;
    return gone.length + changed.length;
  }

  return {
    /** One round while the source is in service. @returns the number of written keys */
    async round(signal: AbortSignal): Promise<number> {
      const at = await readRevision(first.data, signal);
      const written = await copyChanges(await ourKeys(first.data, 0, signal), first, 0, signal);
      since = at;
      return written;
    },
    /** The final round: everything that the source contains at one revision. */
    async last(source: StoreAccess, signal: AbortSignal): Promise<Last> {
      const revision = await readRevision(source.data, signal);
      const listed = await ourKeys(source.data, revision, signal);
      await copyChanges(listed, source, revision, signal);
      return { revision, listed };
    },
  };
}

interface Last {
  readonly revision: Revision;
  readonly listed: readonly ListedKey[];
}

interface Running {
  readonly follower: ReturnType<typeof createFollower>;
  readonly floor: Revision;
  readonly known: { readonly source: Digests; readonly target: Digests };
}

async function finish(
  { source, target, shared, signal }: SharedCopyOptions,
  { follower, floor, known }: Running,
): Promise<CopyReport> {
  const startedAt = performance.now();
  const last = await follower.last(source, signal);
  const { revision, listed } = last;
  refuseOvertaken(revision, floor);
  const leases = await leasesFor(listed, { source, target, shared, signal });
  await attachLeases(listed, leases, target.data, signal);
  const { keys, hash } = await requireSameContent(
    known.source.contentOf(source.data, listed, revision, signal),
    ourKeys(target.data, 0, signal).then((copied) => known.target.contentOf(target.data, copied, 0, signal)),
  );
  await refuseChanges(source.data, last, signal);
  const targetRevision = await readRevision(target.data, signal);
  // Compacts only revisions that clients of the source know; those of the target's other clients stay readable.
  await target.data.compact(floor, bulkCallOptions(signal)).catch((error: unknown) => {
    if (!isCompacted(error)) throw error;
  });
  const finishMs = Math.round(performance.now() - startedAt);
  return { keys, leases: leases.granted(), hash, sourceRevision: revision, targetRevision, finishMs };
}

/** Detects writes during the pause: only kube-apiserver and k8sd can be kept from writing to an external etcd. */
async function refuseChanges(source: Datastore, { revision, listed }: Last, signal: AbortSignal): Promise<void> {
  const now = await ourKeys(source, 0, signal);
  const late = now.find(({ modRevision }) => modRevision > revision);
  if (late === undefined && now.length === listed.length) return;
  const what = late === undefined ? "a key was deleted" : `${Buffer.from(late.key).toString()} changed`;
  throw new AppError("conflict", `cannot copy the datastore: a client wrote to it while writes were paused: ${what}`, {
    remedy: `make sure that only this cluster writes below ${neededPrefixes.join(", ")}, and try again`,
  });
}

/** From a shared source only the leases of our keys are copied. */
function leasesFor(
  listed: readonly ListedKey[],
  { source, target, shared, signal }: Pick<SharedCopyOptions, "source" | "target" | "shared" | "signal">,
): Promise<LeaseCopier> {
  if (shared === "target") return copyLeases(source, claiming(target), signal);
  const attached = new Set(listed.flatMap(({ lease }) => (lease === 0n ? [] : [lease])));
  return copyLeases(source, target, signal, [...attached]);
}

/** A migration that was undone may have left leases without keys, whose IDs are then in use. */
function claiming(target: StoreAccess): StoreAccess {
  return {
    ...target,
    async grant(lease, seconds, call) {
      try {
        await target.grant(lease, seconds, call);
      } catch (error) {
        const there = isKind(error, "conflict");
        if (!there || !(await target.revokeUnused(lease, call))) throw error;
        await target.grant(lease, seconds, call);
      }
    },
  };
}

/** Without the claim, which only the target has. */
async function ourKeys(store: Datastore, revision: Revision, signal: AbortSignal): Promise<readonly ListedKey[]> {
  const found = await listKeys(store, revision, signal, spans);
  return found.filter(({ key }) => Buffer.compare(key, claimBytes) !== 0);
}

const claimBytes = Buffer.from(claimKey);
