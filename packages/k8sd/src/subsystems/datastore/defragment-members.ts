import type { ListedMember } from "@k8sd/datastore/client/datastore.ts";
import type { AlarmMember, StatusResponse } from "@k8sd/datastore/gen/etcd.ts";
import { alarmType } from "@k8sd/datastore/protocol/enums.ts";
import type { Logger } from "pino";
import type { MemberCalls } from "../../core/datastore/etcd/member-calls.ts";
import { describeMember } from "../../core/datastore/etcd/member-facts.ts";

export interface MaintenanceDeps {
  readonly calls: MemberCalls;
  readonly log: Pick<Logger, "info" | "warn">;
}

export interface MaintenanceResult {
  /** Names of the members, in order. */
  readonly defragmented: readonly string[];
  /** Whether the datastore had refused writes for lack of space, and whether it accepts them again. */
  readonly full: "no" | "freed" | "still full";
}

/** The size of a member's database file, in bytes. */
export interface MemberStorage {
  readonly id: bigint;
  readonly name: string;
  readonly leader: boolean;
  readonly size: number;
  readonly inUse: number;
  /** 0 when unknown: etcd reports it since 3.6. */
  readonly quota: number;
}

interface Answer {
  readonly member: ListedMember;
  readonly endpoint: string;
  readonly status: StatusResponse;
}

const statusMs = 3_000;
/** etcd writes some 100 MB/s, and its file has at most 8 GiB. */
const defragmentMs = 180_000;
/** Less free space than this is not worth the moment in which a member does not answer. */
const worthwhileBytes = 100 * 1024 * 1024;

/**
 * Defragments members whose file is mostly unused, one at a time. A datastore that is full, and therefore refuses writes, is
 * compacted first and its alarm disarmed afterwards; kube-apiserver cannot do that, because its compaction begins with a write.
 * Only the leader's node acts, because a full datastore does not allow locks.
 */
export async function maintainEtcd(
  { calls, log }: MaintenanceDeps,
  ownEndpoint: string,
  signal: AbortSignal,
): Promise<MaintenanceResult> {
  const own = await calls.status(ownEndpoint, statusMs, signal);
  if (own.leader === 0n || own.leader !== own.header?.memberId) return { defragmented: [], full: "no" };

  const raised = await calls.alarms(signal);
  const all = await calls.list(raised.length > 0, signal);
  // etcd raises the alarm of corruption for member 0 when it cannot tell whose data is wrong.
  const isMember = ({ memberId }: AlarmMember) => memberId === 0n || all.some(({ id }) => id === memberId);
  // etcd keeps the alarms of removed members, and refuses writes because of them.
  for (const alarm of raised.filter((each) => !isMember(each))) {
    await calls.disarm(alarm, signal);
    log.info({ member: alarm.memberId.toString(16) }, "Disarmed the alarm of a removed member");
  }
  const alarms = raised.filter(isMember);
  const full = alarms.some(({ alarm }) => alarm === alarmType.noSpace);
  // Learners refuse these calls, and are there for a short time only.
  const members = all.filter(({ isLearner }) => !isLearner);
  if (full) {
    log.warn({ revision: own.header.revision }, "Datastore is full, compacting it");
    await compactEach(calls, members, own.header.revision, signal);
  }
  const answers = await askAll(calls, members, signal);
  const before = answers.map(storageOf);
  const chosen = toDefragment(before, { full, silent: members.length - answers.length });
  for (const { id, name, size, inUse } of chosen) {
    const { endpoint } = answers.find(({ member }) => member.id === id) ?? {};
    if (endpoint === undefined) continue;
    await calls.defragment(endpoint, defragmentMs, signal);
    log.info({ member: name, size, inUse }, "Defragmented");
  }
  const defragmented = chosen.map(({ name }) => name);
  if (!full) return { defragmented, full: "no" };
  const after = (await askAll(calls, members, signal)).map(storageOf);
  if (!hasFreeSpace(before, after)) {
    log.warn({ members: after.map(({ name, size }) => ({ name, size })) }, "Datastore is full of data in use");
    return { defragmented, full: "still full" };
  }
  for (const alarm of alarms) if (alarm.alarm === alarmType.noSpace) await calls.disarm(alarm, signal);
  log.info({ defragmented }, "Datastore accepts writes again");
  return { defragmented, full: "freed" };
}

/**
 * The members to defragment, in order. The leader comes last, so that leadership moves at most once. A member does not answer
 * meanwhile; with another one silent, that is acceptable only where the datastore refuses writes anyway.
 */
export function toDefragment(
  members: readonly MemberStorage[],
  { full, silent }: { readonly full: boolean; readonly silent: number },
): readonly MemberStorage[] {
  if (silent > 0 && !full) return [];
  const free = ({ size, inUse }: MemberStorage) => size - inUse;
  return members
    .filter((member) => (full ? free(member) > 0 : free(member) > Math.max(worthwhileBytes, member.size / 2)))
    .toSorted((a, b) => Number(a.leader) - Number(b.leader));
}

/** Whether every file shrank enough. With next to no free space, the next writes would raise the alarm again. */
export function hasFreeSpace(before: readonly MemberStorage[], after: readonly MemberStorage[]): boolean {
  return after.every(({ id, size, quota }) => {
    if (quota > 0) return size < quota * 0.9;
    // When the alarm was raised, the file was at least as large as the quota.
    const full = before.find((member) => member.id === id)?.size ?? Number.POSITIVE_INFINITY;
    return size < full * 0.75;
  });
}

/**
 * Compacts, and waits for every member's file. etcd's answer tells of the file of the member that was asked, and a second request for
 * the same revision is refused. So each member is asked for a revision of its own; the last one is the wanted revision.
 */
async function compactEach(
  calls: MemberCalls,
  members: readonly ListedMember[],
  revision: number,
  signal: AbortSignal,
): Promise<void> {
  const endpoints = members.flatMap(({ clientUrls }) => clientUrls.slice(0, 1));
  const failures: unknown[] = [];
  for (const [index, endpoint] of endpoints.entries()) {
    const earlier = Math.max(1, revision - (endpoints.length - 1 - index));
    await calls.compact(endpoint, earlier, signal).catch((error: unknown) => {
      signal.throwIfAborted();
      failures.push(error);
    });
  }
  // A silent member compacts when it is back.
  if (failures.length === endpoints.length) throw failures[0];
}

/** Silent members are left out. */
async function askAll(
  calls: MemberCalls,
  members: readonly ListedMember[],
  signal: AbortSignal,
): Promise<readonly Answer[]> {
  const answers = await Promise.all(
    members.map(async (member): Promise<readonly Answer[]> => {
      for (const endpoint of member.clientUrls) {
        const status = await calls.status(endpoint, statusMs, signal).catch(() => undefined);
        if (status !== undefined) return [{ member, endpoint, status }];
      }
      return [];
    }),
  );
  signal.throwIfAborted();
  return answers.flat();
}

function storageOf({ member, status }: Answer): MemberStorage {
  const { dbSize, dbSizeInUse, dbSizeQuota, leader } = status;
  return {
    id: member.id,
    name: describeMember(member),
    leader: leader === member.id,
    size: dbSize,
    inUse: dbSizeInUse,
    quota: dbSizeQuota,
  };
}
