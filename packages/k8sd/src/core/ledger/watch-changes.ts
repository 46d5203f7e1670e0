import type { Datastore, KeyValue, Revision, WatchEvent } from "@k8sd/datastore/client/datastore.ts";
import { AppError } from "@k8sd/lib/app-error.ts";
import { sleep } from "@k8sd/lib/wait.ts";
import { type ClusterConfig, withAllSections } from "../config/types.ts";
import { type ClusterRecord, clusterKey, configKey, type MemberRecord, membersPrefix } from "./records.ts";
import { type Stored, storedOf } from "./store.ts";

export interface LedgerChange {
  /** A snapshot replaces all known records. A change contains the records that changed, each in its latest state. */
  readonly kind: "snapshot" | "change";
  readonly revision: Revision;
  readonly cluster?: ClusterRecord;
  readonly config?: Stored<ClusterConfig>;
  readonly members: readonly MemberRecord[];
  /** IDs of members whose records were deleted. */
  readonly forgotten: readonly string[];
}

export interface ChangesOptions {
  /** The first revision to deliver; 0: a snapshot, then all changes. */
  readonly from: Revision;
  readonly signal: AbortSignal;
}

/** The keys of the cluster, its configuration and its members are neighbours, so one range covers them. */
const range = { from: clusterKey, end: `${membersPrefix.slice(0, -1)}0` };
/** An unavailable datastore returns within seconds, or an administrator has to act. */
const retryMs = 500;

/** Delivers changes until the signal is aborted or the client is closed. When changes were missed or compacted, a new snapshot follows. */
export async function* ledgerChanges(
  datastore: Pick<Datastore, "range" | "watch" | "closed">,
  { from, signal: wanted }: ChangesOptions,
): AsyncGenerator<LedgerChange> {
  const signal = AbortSignal.any([wanted, datastore.closed]);
  let next = from;
  while (!signal.aborted) {
    if (next === 0) {
      const snapshot = await readSnapshot(datastore, signal);
      if (snapshot === undefined) continue;
      next = snapshot.revision + 1;
      yield snapshot;
    }
    for await (const batch of datastore.watch(range, { from: next, signal })) {
      if (batch.kind === "compacted") break;
      next = batch.revision + 1;
      if (batch.kind !== "events") continue;
      const change = changeOf(batch.events, batch.revision);
      if (change !== undefined) yield change;
    }
    // After the end of a watch, changes may be missing.
    next = 0;
  }
}

async function readSnapshot(
  datastore: Pick<Datastore, "range">,
  signal: AbortSignal,
): Promise<LedgerChange | undefined> {
  try {
    const { kvs, revision } = await datastore.range(range, { signal });
    return { kind: "snapshot", revision, ...contentOf(kvs), forgotten: [] };
  } catch (error) {
    if (signal.aborted) return undefined;
    if (!(error instanceof AppError && error.retryable)) throw error;
    await sleep(retryMs, signal).catch(() => {
      // An aborted signal also ends the caller's loop.
    });
    return undefined;
  }
}

function changeOf(events: readonly WatchEvent[], revision: Revision): LedgerChange | undefined {
  // Only the last event of each key counts.
  const last = new Map(events.map((event) => [keyOf(event), event]));
  const kvs = [...last.values()].flatMap((event) => (event.type === "put" ? [event.kv] : []));
  const forgotten = [...last].flatMap(([key, event]) =>
    event.type === "delete" && key.startsWith(membersPrefix) ? [key.slice(membersPrefix.length)] : [],
  );
  const content = contentOf(kvs);
  const empty = content.members.length === 0 && content.cluster === undefined && content.config === undefined;
  return empty && forgotten.length === 0 ? undefined : { kind: "change", revision, ...content, forgotten };
}

function contentOf(kvs: readonly KeyValue[]): Pick<LedgerChange, "cluster" | "config" | "members"> {
  const at = (key: string) => kvs.find((kv) => keyText(kv.key) === key);
  const cluster = at(clusterKey);
  const configKv = at(configKey);
  const config = configKv && storedOf<ClusterConfig>(configKv);
  return {
    ...(cluster === undefined ? {} : { cluster: storedOf<ClusterRecord>(cluster).value }),
    ...(config === undefined ? {} : { config: { ...config, value: withAllSections(config.value) } }),
    members: kvs.filter((kv) => keyText(kv.key).startsWith(membersPrefix)).map(toMember),
  };
}

export function toMember(kv: KeyValue): MemberRecord {
  const { value, revision } = storedOf<MemberRecord>(kv);
  return { ...value, revision };
}

export function keyOf(event: WatchEvent): string {
  return keyText(event.type === "put" ? event.kv.key : event.key);
}

function keyText(key: Uint8Array): string {
  return Buffer.from(key).toString("utf8");
}
