import type { SealKeyState } from "@k8sd/api-types";
import type { Datastore } from "@k8sd/datastore/client/datastore.ts";
import { AppError } from "@k8sd/lib/app-error.ts";
import { createExclusive } from "@k8sd/lib/exclusive.ts";
import type { ClusterConfig } from "../../../core/config/types.ts";
import { createLedger } from "../../../core/ledger/ledger.ts";
import { configKey } from "../../../core/ledger/records.ts";
import { createLedgerStore, type LedgerStore, type Stored } from "../../../core/ledger/store.ts";
import { resealAccess } from "../../../core/secrets/datastore-access.ts";
import type { Keyring } from "../../../core/secrets/keyring.ts";
import { type KeyRecord, sealRecordKey } from "../../../core/secrets/saved-keys.ts";
import { createSeal, sealedWith, sealKeyId } from "../../../core/secrets/seal.ts";
import { sealedRecords } from "../../../core/secrets/sealed-records.ts";

export interface RotationDeps {
  readonly ring: Keyring;
  readonly nodeId: () => string;
  readonly datastore: () => Promise<Datastore>;
  /** Returns the keys of the control planes that answer. */
  readonly fetch: (signal: AbortSignal) => Promise<readonly Uint8Array[]>;
  /** Longer than a call that may still seal with an earlier key. */
  readonly graceMs: number;
}

interface Holder {
  readonly nodeId: string;
  readonly holds: readonly string[];
  /** The key that seals everything on this node. */
  readonly seals: string;
}
const holdersPrefix = "k8sd/seal/holders/";

/**
 * Replaces the seal key:
 *
 *   K1 seals ──rotate──► K1 seals, K2 coming ──all have K2──► K2 seals, K1 leaving ──nothing is K1's──► K2 seals
 *
 * Each control plane compares its keys with the record and completes them. Any of them makes the next transition when
 * all are ready. An absent control plane delays the rotation, so that nothing is sealed with a key that a control plane
 * lacks, and no key is deleted that is still needed.
 */
export function createRotation(deps: RotationDeps) {
  const { ring } = deps;
  const turns = createExclusive();
  /** Time since which nothing is sealed with the leaving key. */
  let unusedSince: { readonly id: string; readonly at: number } | undefined;

  async function recordOf(store: LedgerStore, signal: AbortSignal): Promise<Stored<KeyRecord>> {
    const seen = await store.read<KeyRecord>(sealRecordKey, signal);
    if (seen !== undefined) return seen;
    const [seals = ""] = await ring.ids();
    const value: KeyRecord = { seals };
    await store.swap([{ key: sealRecordKey, seen: undefined }], [{ key: sealRecordKey, value }], signal);
    return recordOf(store, signal);
  }

  /** Gets missing keys from other control planes. */
  async function complete({ seals, coming }: KeyRecord, signal: AbortSignal): Promise<void> {
    const have = await ring.ids();
    const missing = new Set([seals, coming].filter((id) => id !== undefined && !have.includes(id)));
    if (missing.size === 0) return;
    for (const key of await deps.fetch(signal)) {
      if (missing.delete(sealKeyId(key))) await ring.add(key);
    }
    // A coming key has sealed nothing yet, and the rotation waits for this node.
    if (!missing.has(seals)) return;
    throw new AppError("unavailable", `cannot get the seal key ${seals}: no control plane with this key answers`, {
      remedy: "k8sd tries again. Check that another control plane is running.",
    });
  }

  /** @returns true when all sealed values of the cluster use this key */
  async function resealValues(store: LedgerStore, id: string, signal: AbortSignal): Promise<boolean> {
    const seal = createSeal(Buffer.concat([...(await ring.keys())]));
    let all = true;
    for (const key of sealedRecords) {
      const seen = await store.read<string>(key, signal);
      if (seen === undefined || sealedWith(seen.value) === id) continue;
      const value = seal.seal(seal.open(seen.value, key), key);
      all = (await store.swap([{ key, seen }], [{ key, value }], signal)) !== undefined && all;
    }
    const config = await store.read<ClusterConfig>(configKey, signal);
    const value = config && resealAccess(config.value, seal, id);
    if (config === undefined || value === undefined) return all;
    return (
      (await store.swap([{ key: configKey, seen: config }], [{ key: configKey, value }], signal)) !== undefined && all
    );
  }

  async function noteOwn(store: LedgerStore, signal: AbortSignal): Promise<void> {
    const ids = await ring.ids();
    const own: Holder = { nodeId: deps.nodeId(), holds: ids, seals: ids[0] ?? "" };
    const key = `${holdersPrefix}${own.nodeId}`;
    const seen = await store.read<Holder>(key, signal);
    if (JSON.stringify(seen?.value) === JSON.stringify(own)) return;
    await store.swap([{ key, seen }], [{ key, value: own }], signal);
  }

  /** Names of the control planes that are not ready. */
  async function notReady(store: LedgerStore, isReady: (holder: Holder) => boolean, signal: AbortSignal) {
    const [members, holders] = await Promise.all([
      createLedger(await deps.datastore()).members(signal),
      store.list<Holder>(holdersPrefix, signal),
    ]);
    const known = new Map(holders.map(({ value }) => [value.nodeId, value]));
    return members
      .filter(({ role, state }) => role === "control-plane" && (state === "active" || state === "leaving"))
      .filter(({ id }) => {
        const holder = known.get(id);
        return holder === undefined || !isReady(holder);
      })
      .map(({ name }) => name);
  }

  /** True when the leaving key has been unused for the grace period, in which a call could still write with it. */
  function isUnused(leaving: string, resealed: boolean): boolean {
    if (!resealed) {
      unusedSince = undefined;
      return false;
    }
    if (unusedSince?.id !== leaving) unusedSince = { id: leaving, at: performance.now() };
    return performance.now() - unusedSince.at >= deps.graceMs;
  }

  async function transition(
    store: LedgerStore,
    seen: Stored<KeyRecord>,
    resealed: boolean,
    signal: AbortSignal,
  ): Promise<SealKeyState> {
    const { seals, coming, leaving } = seen.value;
    const next = (value: KeyRecord) =>
      store.swap([{ key: sealRecordKey, seen }], [{ key: sealRecordKey, value }], signal);
    if (coming !== undefined) {
      const waiting = await notReady(store, holds(coming), signal);
      if (waiting.length === 0) await next({ seals: coming, leaving: seals });
      return { id: seals, coming, "waiting-for": waiting };
    }
    if (leaving === undefined) return { id: seals, "waiting-for": [] };
    const waiting = await notReady(store, (holder) => holder.seals === seals, signal);
    if (isUnused(leaving, resealed && waiting.length === 0)) await next({ seals });
    return { id: seals, leaving, "waiting-for": waiting };
  }

  /** Does everything that this node can do now. */
  async function advance(signal: AbortSignal): Promise<SealKeyState> {
    const store = createLedgerStore(await deps.datastore());
    const seen = await recordOf(store, signal);
    const { seals, coming, leaving } = seen.value;
    await complete(seen.value, signal);
    await ring.setPrimary(seals);
    const resealed = await resealValues(store, seals, signal);
    // Also deletes a key that was created here but never announced.
    if (resealed && coming === undefined && leaving === undefined) {
      await ring.forget((await ring.ids()).filter((id) => id !== seals));
    }
    await noteOwn(store, signal);
    return transition(store, seen, resealed, signal);
  }

  /** Creates a new key, which `follow` on all control planes distributes. Does nothing during a rotation. */
  async function begin(signal: AbortSignal): Promise<void> {
    await advance(signal);
    const store = createLedgerStore(await deps.datastore());
    const seen = await recordOf(store, signal);
    const { seals, coming, leaving } = seen.value;
    // A key announced by a node that is gone since is lost, and nothing is sealed with it.
    const lost = coming !== undefined && !(await ring.ids()).includes(coming);
    if (leaving !== undefined || (coming !== undefined && !lost)) return;
    // The key is on disk before it is announced.
    const value: KeyRecord = { seals, coming: await ring.create() };
    await store.swap([{ key: sealRecordKey, seen }], [{ key: sealRecordKey, value }], signal);
  }

  return {
    // One at a time, so that neither deletes a key that the other has just created.
    follow: (signal: AbortSignal): Promise<SealKeyState> => turns.run("ring", signal, () => advance(signal)),
    begin: (signal: AbortSignal): Promise<void> => turns.run("ring", signal, () => begin(signal)),

    /** Reads the state without changing it. */
    async state(signal: AbortSignal): Promise<SealKeyState | undefined> {
      const store = createLedgerStore(await deps.datastore());
      const seen = await store.read<KeyRecord>(sealRecordKey, signal);
      if (seen === undefined) return undefined;
      const { seals, coming, leaving } = seen.value;
      const ready = coming === undefined ? (holder: Holder) => holder.seals === seals : holds(coming);
      return {
        id: seals,
        ...(coming === undefined ? {} : { coming }),
        ...(leaving === undefined ? {} : { leaving }),
        "waiting-for": coming === undefined && leaving === undefined ? [] : await notReady(store, ready, signal),
      };
    },
  };
}

const holds =
  (id: string) =>
  (holder: Holder): boolean =>
    holder.holds.includes(id);

/** True during a rotation. */
export const isMoving = ({ coming, leaving }: SealKeyState): boolean => coming !== undefined || leaving !== undefined;
