import { isDeepStrictEqual } from "node:util";
import type { Datastore } from "@k8sd/datastore/client/datastore.ts";
import { AppError } from "@k8sd/lib/app-error.ts";
import { type ClusterConfig, withAllSections } from "../config/types.ts";
import { type ConfigChange, changeConfig } from "./change-config.ts";
import { refuseLastControlPlane, remainingControlPlane } from "./last-control-plane.ts";
import {
  type ClusterRecord,
  clusterKey,
  configKey,
  type MemberRecord,
  memberKey,
  membersPrefix,
  nameKey,
  podSubnetKey,
  type RecoveryRecord,
  type Removal,
  type StoredMember,
} from "./records.ts";
import { type SnapshotSchedule, snapshotScheduleKey } from "./snapshot-schedule.ts";
import { createLedgerStore, type Guard, type Stored, untilSwapped, type Write } from "./store.ts";
import { type JoinTokenRecord, tokenKey, withoutHold } from "./token-rules.ts";
import { moved, tombstone } from "./transitions.ts";
import { type ChangesOptions, type LedgerChange, ledgerChanges } from "./watch-changes.ts";

type Addition = "state" | "incarnation" | "versions" | "publicKeyFingerprint" | "changedAt" | "podSubnetIndex";

export interface Founding {
  readonly snapshotSchedule?: SnapshotSchedule;
  readonly cluster: ClusterRecord;
  /** The first member is active from the start and gets the first Pod subnet. */
  readonly member: Omit<StoredMember, Addition> & Partial<Pick<StoredMember, Addition>>;
  readonly config: ClusterConfig;
  /** Further records that the cluster has from the start. */
  readonly records?: readonly Write[];
}

/** Fields of a member that can change independently of its state. */
export type MemberUpdate = Partial<
  Pick<StoredMember, "addresses" | "k8sdAddress" | "publicAddress" | "versions" | "publicKeyFingerprint" | "meshPeer">
>;

/** The cluster's datastore. */
export interface EngineRecord {
  readonly type: "sqlite" | "etcd" | "external";
  /** URLs of an external datastore, without credentials. */
  readonly servers?: readonly string[] | undefined;
}

/** The cluster's records in the datastore. Members are added by `createAdmission`. */
export interface Ledger {
  /** Records a new cluster in one transaction. Throws when the datastore contains another cluster. */
  found(founding: Founding, signal: AbortSignal): Promise<void>;
  cluster(signal: AbortSignal): Promise<ClusterRecord | undefined>;
  config(signal: AbortSignal): Promise<ClusterConfig | undefined>;
  /** The configuration with the revision of its last change. */
  storedConfig(signal: AbortSignal): Promise<Stored<ClusterConfig> | undefined>;
  changeConfig(change: ConfigChange, signal: AbortSignal): Promise<void>;
  /** Members in any state, including tombstones. */
  members(signal: AbortSignal): Promise<readonly MemberRecord[]>;
  member(id: string, signal: AbortSignal): Promise<MemberRecord | undefined>;
  /** The member that owns this name, in any state. */
  memberNamed(name: string, signal: AbortSignal): Promise<MemberRecord | undefined>;
  update(id: string, update: MemberUpdate, signal: AbortSignal): Promise<MemberRecord>;
  /** Marks a member as leaving. Idempotent; another call can change `removal`. */
  leave(id: string, at: number, signal: AbortSignal, removal?: Removal): Promise<MemberRecord>;
  /** Turns the record into a tombstone and releases its name, its Pod subnet and its token. Idempotent. */
  remove(id: string, at: number, signal: AbortSignal): Promise<MemberRecord>;
  /** Records the epoch that a recovery began. Does nothing when the cluster is in this epoch or a later one. */
  beginEpoch(epoch: number, recovery: RecoveryRecord, signal: AbortSignal): Promise<ClusterRecord>;
  /** Records which engine stores the cluster's data. Idempotent. */
  setEngine(datastore: EngineRecord, signal: AbortSignal): Promise<void>;
  changes(options: ChangesOptions): AsyncIterable<LedgerChange>;
}

export function createLedger(datastore: Datastore): Ledger {
  const store = createLedgerStore(datastore);
  const memberOf = ({ value, revision }: Stored<StoredMember>): MemberRecord => ({ ...value, revision });

  const member = async (id: string, signal: AbortSignal): Promise<MemberRecord | undefined> => {
    const found = await store.read<StoredMember>(memberKey(id), signal);
    return found && memberOf(found);
  };

  /** The writes that end a member's hold on its token, which an unfinished join may have left. */
  async function endHold({ id, token }: StoredMember, signal: AbortSignal) {
    const key = tokenKey(token ?? "");
    const seen = token === undefined ? undefined : await store.read<JoinTokenRecord>(key, signal);
    if (seen === undefined || !(id in seen.value.holds)) return { guards: [], writes: [] };
    return { guards: [{ key, seen }], writes: [{ key, value: withoutHold(seen.value, id) }] };
  }

  async function storedConfig(signal: AbortSignal): Promise<Stored<ClusterConfig> | undefined> {
    const stored = await store.read<ClusterConfig>(configKey, signal);
    return stored && { ...stored, value: withAllSections(stored.value) };
  }

  return {
    found: async ({ cluster, member: founder, config, snapshotSchedule, records = [] }, signal) => {
      const record: StoredMember = {
        publicKeyFingerprint: "",
        incarnation: 1,
        versions: {},
        changedAt: cluster.createdAt,
        ...founder,
        state: "active",
        podSubnetIndex: 0,
      };
      const writes: readonly Write[] = [
        { key: clusterKey, value: cluster },
        { key: configKey, value: config },
        { key: memberKey(record.id), value: record },
        { key: nameKey(record.name), value: record.id },
        { key: podSubnetKey(0), value: record.id },
        ...(snapshotSchedule === undefined ? [] : [{ key: snapshotScheduleKey, value: snapshotSchedule }]),
        ...records,
      ];
      const guards = writes.map(({ key }) => ({ key, seen: undefined }));
      if ((await store.swap(guards, writes, signal)) !== undefined) return;
      const existing = await store.read<ClusterRecord>(clusterKey, signal);
      // The answer to an earlier attempt may have been lost.
      if (existing?.value.id === cluster.id) return;
      throw new AppError(
        "conflict",
        `cannot record the cluster: the datastore contains another one, ${existing?.value.id ?? "unknown"}`,
        {
          field: "datastore-servers",
          remedy: "Use an empty datastore, or join that cluster.",
        },
      );
    },
    cluster: async (signal) => (await store.read<ClusterRecord>(clusterKey, signal))?.value,
    config: async (signal) => (await storedConfig(signal))?.value,
    changeConfig: (change, signal) => changeConfig(store, change, signal),
    storedConfig,
    members: async (signal) => (await store.list<StoredMember>(membersPrefix, signal)).map(memberOf),
    member,
    memberNamed: async (name, signal) => {
      const owner = await store.read<string>(nameKey(name), signal);
      return owner && member(owner.value, signal);
    },
    update: (id, update, signal) =>
      untilSwapped("change the record of a member", signal, async () => {
        const key = memberKey(id);
        const seen = await store.read<StoredMember>(key, signal);
        if (seen === undefined) throw new AppError("not-found", `cannot change the record: no member has the ID ${id}`);
        if (seen.value.state === "removed") {
          throw new AppError("conflict", `cannot change the record of node ${seen.value.name}: it was removed`);
        }
        const next = { ...seen.value, ...update };
        const revision = await store.swap([{ key, seen }], [{ key, value: next }], signal);
        return revision === undefined ? undefined : { ...next, revision };
      }),
    leave: (id, at, signal, removal) =>
      untilSwapped("record that a member leaves", signal, async () => {
        const all = await store.list<StoredMember>(membersPrefix, signal);
        const seen = all.find(({ value }) => value.id === id);
        if (seen === undefined) throw new AppError("not-found", `cannot leave: no member has the ID ${id}`);
        const next = leaving(seen.value, at, removal);
        if (next === undefined) return memberOf(seen);
        const key = memberKey(id);
        const revision = await store.swap([{ key, seen }, ...staying(seen.value, all)], [{ key, value: next }], signal);
        return revision === undefined ? undefined : { ...next, revision };
      }),
    remove: (id, at, signal) =>
      untilSwapped("record that a member is removed", signal, async () => {
        const key = memberKey(id);
        const seen = await store.read<StoredMember>(key, signal);
        if (seen === undefined) throw new AppError("not-found", `cannot remove: no member has the ID ${id}`);
        if (seen.value.state === "removed") return memberOf(seen);
        const next = tombstone(seen.value, at);
        const hold = await endHold(seen.value, signal);
        const writes: readonly Write[] = [{ key, value: next }, ...releaseKeys(seen.value), ...hold.writes];
        const revision = await store.swap([{ key, seen }, ...hold.guards], writes, signal);
        return revision === undefined ? undefined : { ...next, revision };
      }),
    beginEpoch: (epoch, recovery, signal) =>
      untilSwapped("begin a new epoch of the cluster", signal, async () => {
        const seen = await store.read<ClusterRecord>(clusterKey, signal);
        if (seen === undefined) throw new AppError("not-found", "cannot begin a new epoch: no cluster is recorded");
        if (seen.value.epoch >= epoch) return seen.value;
        const next: ClusterRecord = { ...seen.value, epoch, recovery };
        const revision = await store.swap([{ key: clusterKey, seen }], [{ key: clusterKey, value: next }], signal);
        return revision === undefined ? undefined : next;
      }),
    setEngine: async ({ type, servers }, signal) => {
      await untilSwapped("record the datastore's engine", signal, async () => {
        const seen = await store.read<ClusterConfig>(configKey, signal);
        if (seen === undefined) throw new AppError("not-found", "cannot record the engine: no cluster is recorded");
        const { "external-servers": known, "external-access": _access, ...datastore } = seen.value.datastore;
        if (datastore.type === type && isDeepStrictEqual(known, servers)) return seen.revision;
        const named = servers === undefined ? {} : { "external-servers": [...servers] };
        const value = { ...seen.value, datastore: { ...datastore, type, ...named } };
        return store.swap([{ key: configKey, seen }], [{ key: configKey, value }], signal);
      });
    },
    changes: (options) => ledgerChanges(datastore, options),
  };
}

/** Deletes the keys by which a member owns its name and its Pod subnet. Other members cannot own them while they exist. */
export function releaseKeys({ name, podSubnetIndex }: StoredMember): readonly Write[] {
  return [
    { key: nameKey(name), value: undefined },
    ...(podSubnetIndex === undefined ? [] : [{ key: podSubnetKey(podSubnetIndex), value: undefined }]),
  ];
}

/** @returns undefined when the member is leaving already and `removal` changes nothing */
function leaving(member: StoredMember, at: number, removal: Removal | undefined): StoredMember | undefined {
  const how = removal === undefined ? {} : { removal };
  if (member.state === "removed") return undefined;
  if (member.state !== "leaving") return { ...moved(member, "leaving", at), ...how };
  return removal === undefined ? undefined : { ...member, removal };
}

/**
 * Requires that another control plane is still active when this one is marked as leaving. Without this guard, the last two could
 * leave at once.
 */
function staying(member: StoredMember, all: readonly Stored<StoredMember>[]): readonly Guard[] {
  if (member.role !== "control-plane" || member.state !== "active") return [];
  const members = all.map(({ value }) => value);
  refuseLastControlPlane(member, members, "remove");
  const id = remainingControlPlane(member.id, members)?.id;
  return all.filter(({ value }) => value.id === id).map((seen) => ({ key: memberKey(seen.value.id), seen }));
}
