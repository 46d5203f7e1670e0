import type { ListedMember } from "@k8sd/datastore/client/datastore.ts";
import type { StatusResponse } from "@k8sd/datastore/gen/etcd.ts";
import { alarmType } from "@k8sd/datastore/protocol/enums.ts";
import { AppError } from "@k8sd/lib/app-error.ts";
import { withDeadline } from "@k8sd/lib/wait.ts";
import type { MemberCalls } from "./member-calls.ts";
import { quorumOf, reasonText } from "./member-facts.ts";
import type { EtcdMember, EtcdMemberList, MemberHealth } from "./member-types.ts";

/** A member's own report of its state. */
export interface MemberState {
  readonly member: ListedMember;
  /** Why there is no report; the other facts are absent then. */
  readonly problem?: string;
  readonly version?: string;
  readonly leads?: boolean;
  /** Raft entries that this member has not applied yet. */
  readonly behind?: number;
  readonly size?: number;
  readonly inUse?: number;
  /** Absent when unknown: etcd reports it since 3.6. */
  readonly quota?: number;
  readonly alarms: readonly string[];
}

const alarmNames = new Map<number, string>([
  [alarmType.noSpace, "NOSPACE"],
  [alarmType.corrupt, "CORRUPT"],
]);

/** Asks all members in parallel; works without quorum too. */
export async function memberStates(
  calls: MemberCalls,
  timeoutMs: number,
  signal: AbortSignal,
): Promise<readonly MemberState[]> {
  const members = await calls.list(false, signal);
  const answers = await Promise.all(
    members.map(async (member) => ({ member, ...(await askStatus(calls, member, timeoutMs, signal)) })),
  );
  const raised = await calls.alarms(withDeadline(signal, timeoutMs)).catch(() => []);
  signal.throwIfAborted();
  const newest = Math.max(...answers.map(({ status }) => status?.raftIndex ?? 0));
  return answers.map(({ member, status, problem }): MemberState => {
    const alarms = raised
      .filter(({ memberId }) => memberId === member.id)
      .map(({ alarm }) => alarmNames.get(alarm) ?? String(alarm));
    if (status === undefined) return { member, alarms, ...(problem === undefined ? {} : { problem }) };
    const { version, leader, raftAppliedIndex, dbSize, dbSizeInUse, dbSizeQuota } = status;
    return {
      member,
      alarms,
      version,
      leads: leader === member.id,
      size: dbSize,
      inUse: dbSizeInUse,
      behind: Math.max(0, newest - raftAppliedIndex),
      ...(dbSizeQuota > 0 ? { quota: dbSizeQuota } : {}),
    };
  });
}

/** Asks all members in parallel and adds their health to the list. */
export async function withHealth(
  calls: MemberCalls,
  members: readonly ListedMember[],
  timeoutMs: number,
  signal: AbortSignal,
): Promise<EtcdMemberList> {
  const checked = await Promise.all(
    members.map(
      async (member): Promise<EtcdMember> => ({
        ...member,
        started: member.name !== "",
        health: await healthOf(calls, member, timeoutMs, signal),
      }),
    ),
  );
  signal.throwIfAborted();
  const leader = checked.find(({ health }) => health.ok && health.leader)?.id;
  return { members: checked, quorum: quorumOf(checked), leader };
}

async function healthOf(
  calls: MemberCalls,
  member: ListedMember,
  timeoutMs: number,
  signal: AbortSignal,
): Promise<MemberHealth> {
  const startedAt = performance.now();
  const { status, problem = "" } = await askStatus(calls, member, timeoutMs, signal);
  if (status === undefined) return { ok: false, reason: problem };
  if (status.leader === 0n) return { ok: false, reason: "it sees no leader" };
  if (reportsCorruption(status.errors, member.id))
    return { ok: false, reason: "its data differs from the others' (CORRUPT)" };
  const { version, raftIndex, raftAppliedIndex, dbSize, dbSizeInUse } = status;
  const answerMs = Math.round(performance.now() - startedAt);
  return {
    ok: true,
    version,
    leader: status.leader === member.id,
    raftIndex,
    raftAppliedIndex,
    dbSize,
    dbSizeInUse,
    answerMs,
  };
}

/**
 * Every member reports the alarms of all members, as "memberID:1234 alarm:CORRUPT". They are read here and not asked for, because
 * that call needs a quorum. NOSPACE does not count: the member votes, and all members refuse writes alike.
 */
function reportsCorruption(errors: readonly string[], id: bigint): boolean {
  return errors.some((error) => {
    const [, member, alarm] = /memberID:\s*(\d+)\s+alarm:\s*(\w+)/.exec(error) ?? [];
    return member === String(id) && alarm === "CORRUPT";
  });
}

interface StatusAnswer {
  readonly status?: StatusResponse;
  readonly problem?: string;
}

/** Asks all client URLs of a member; the first answer counts. */
async function askStatus(
  calls: MemberCalls,
  { clientUrls }: ListedMember,
  timeoutMs: number,
  signal: AbortSignal,
): Promise<StatusAnswer> {
  if (clientUrls.length === 0) return { problem: "it has not started yet" };
  try {
    return { status: await Promise.any(clientUrls.map((url) => calls.status(url, timeoutMs, signal))) };
  } catch (error) {
    const first: unknown = error instanceof AggregateError ? error.errors[0] : error;
    const noAnswer = first instanceof AppError && (first.kind === "timeout" || first.kind === "cancelled");
    return { problem: noAnswer ? `no answer within ${timeoutMs / 1000} s` : reasonText(first) };
  }
}
