import type { Datastore } from "@k8sd/datastore/client/datastore.ts";
import { AppError } from "@k8sd/lib/app-error.ts";
import type { ClusterConfig } from "../../../core/config/types.ts";
import { releaseKeys } from "../../../core/ledger/ledger.ts";
import {
  type ClusterRecord,
  clusterKey,
  configKey,
  memberKey,
  membersPrefix,
  nameKey,
  podSubnetKey,
  type RecoveryRecord,
  type StoredMember,
} from "../../../core/ledger/records.ts";
import { repeatRevocations } from "../../../core/ledger/revocations.ts";
import { revokeJoinTokens } from "../../../core/ledger/revoke-join-tokens.ts";
import { createLedgerStore, untilSwapped, type Write } from "../../../core/ledger/store.ts";
import { tombstone } from "../../../core/ledger/transitions.ts";
import { upgradeKey } from "../../../core/ledger/upgrade-records.ts";
import type { RemovedNodes, Revoked } from "./copy-revocations.ts";

/** The ledger of a restored cluster, which has one control plane. */
export interface RestoredLedger {
  readonly self: Omit<StoredMember, "role" | "state" | "incarnation" | "changedAt" | "podSubnetIndex">;
  /** What this node knows to have ended. A new machine knows nothing. */
  readonly revoked?: Revoked;
  readonly podSubnetIndex: number;
  readonly engine: "sqlite" | "etcd";
  readonly epoch: number;
  readonly recovery: RecoveryRecord;
  readonly at: number;
}

/** What happens to a snapshot's member in the restored cluster. */
export type RestoreOutcome = "self" | "kept" | "removed" | "removed-since" | "forgotten" | "gone";

/**
 * Workers stay, unless they were removed since. Other control planes are removed, because they have outdated data and must not be trusted with the new one.
 * Members that were joining have to start again, and so has a member with the name of this node.
 */
export function restoreOutcomeOf(
  member: StoredMember,
  self: { readonly id: string; readonly name: string },
  removed: RemovedNodes = {},
): RestoreOutcome {
  if (member.id === self.id) return "self";
  if (member.state === "removed") return "gone";
  if (member.name === self.name || member.state === "reserved" || member.state === "joining") return "forgotten";
  if (member.role === "control-plane") return "removed";
  return member.incarnation <= (removed[member.id] ?? 0) ? "removed-since" : "kept";
}

/** Changes a snapshot's ledger to that of the restored cluster. Idempotent. */
export async function adoptRestoredLedger(
  datastore: Datastore,
  order: RestoredLedger,
  signal: AbortSignal,
): Promise<void> {
  const store = createLedgerStore(datastore);
  // One at a time, because a transaction has room for few writes.
  for (const { value: member } of await store.list<StoredMember>(membersPrefix, signal)) {
    if (restoreOutcomeOf(member, order.self, order.revoked?.nodes) !== "removed-since") continue;
    await store.write(removalWrites(member, order.at), signal);
  }
  await untilSwapped("take over the restored cluster", signal, async () => {
    const cluster = await store.read<ClusterRecord>(clusterKey, signal);
    const config = await store.read<ClusterConfig>(configKey, signal);
    const members = await store.list<StoredMember>(membersPrefix, signal);
    if (cluster === undefined || config === undefined) {
      throw new AppError("invalid", "cannot take over the restored cluster: the snapshot contains no cluster");
    }
    const { epoch, recovery, engine } = order;
    const writes: readonly Write[] = [
      ...memberWrites(
        members.map(({ value }) => value),
        order,
      ),
      { key: clusterKey, value: { ...cluster.value, epoch, recovery } },
      // An upgrade that was running must not continue after the return to an earlier state.
      { key: upgradeKey, value: undefined },
      { key: configKey, value: { ...config.value, datastore: { ...config.value.datastore, type: engine } } },
    ];
    return store.swap([{ key: clusterKey, seen: cluster }], writes, signal);
  });
  await repeatRevocations(store, Object.values(order.revoked?.records ?? {}), signal);
  // They may have been used or revoked since the snapshot.
  await revokeJoinTokens(store, order.at, signal);
}

function removalWrites(member: StoredMember, at: number): readonly Write[] {
  // An active member cannot become a tombstone directly.
  return [{ key: memberKey(member.id), value: tombstone({ ...member, state: "leaving" }, at) }, ...releaseKeys(member)];
}

/** Returns one write per key. This node gets its keys after other members have released theirs. */
export function memberWrites(members: readonly StoredMember[], order: RestoredLedger): readonly Write[] {
  const { self, podSubnetIndex, at } = order;
  const writes = new Map<string, unknown>();
  for (const member of members) {
    const outcome = restoreOutcomeOf(member, self);
    if (outcome !== "removed" && outcome !== "forgotten") continue;
    for (const { key, value } of removalWrites(member, at)) writes.set(key, value);
  }
  const before = members.find(({ id }) => id === self.id);
  const incarnation = before === undefined ? 1 : before.incarnation + (before.state === "removed" ? 1 : 0);
  const record: StoredMember = {
    ...self,
    role: "control-plane",
    state: "active",
    incarnation,
    podSubnetIndex,
    changedAt: at,
  };
  writes.set(memberKey(self.id), record);
  writes.set(nameKey(self.name), self.id);
  writes.set(podSubnetKey(podSubnetIndex), self.id);
  return [...writes].map(([key, value]) => ({ key, value }));
}
