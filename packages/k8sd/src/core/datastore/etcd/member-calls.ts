import { type Channel, type ClientTls, openChannel } from "@k8sd/datastore/client/channel.ts";
import type { ListedMember } from "@k8sd/datastore/client/datastore.ts";
import { isCompacted } from "@k8sd/datastore/client/errors.ts";
import {
  type AlarmMember,
  AlarmRequest,
  AlarmResponse,
  CompactionRequest,
  CompactionResponse,
  DefragmentRequest,
  DefragmentResponse,
  MemberAddRequest,
  MemberAddResponse,
  MemberListRequest,
  MemberListResponse,
  MemberPromoteRequest,
  MemberPromoteResponse,
  MemberRemoveRequest,
  MemberRemoveResponse,
  MemberUpdateRequest,
  MemberUpdateResponse,
  type MessageFns,
  MoveLeaderRequest,
  MoveLeaderResponse,
  StatusRequest,
  StatusResponse,
} from "@k8sd/datastore/gen/etcd.ts";
import { alarmAction, alarmType } from "@k8sd/datastore/protocol/enums.ts";
import { AppError } from "@k8sd/lib/app-error.ts";

export interface EtcdMembersOptions {
  /** Client URLs to start with; the members' own are added once known. */
  readonly endpoints: readonly string[];
  readonly tls?: ClientTls;
  /** Port of k8sd on the members' machines. It tells a closed port of etcd from a machine that is off. */
  readonly k8sdPort?: number;
  /** Timeout of one endpoint before the next is tried. Default 3 s: an election takes one to two seconds. */
  readonly attemptMs?: number;
}

const defaultAttemptMs = 3_000;
/** etcd compacts some 100,000 revisions per second. */
const compactMs = 60_000;

/** etcd's Cluster and Maintenance calls. Each tries one endpoint after the other until one answers. */
export type MemberCalls = ReturnType<typeof createMemberCalls>;

export function createMemberCalls(options: EtcdMembersOptions) {
  const attemptMs = options.attemptMs ?? defaultAttemptMs;
  const channels = new Map<string, Channel>();
  let endpoints: readonly string[] = options.endpoints;
  if (endpoints.length === 0) {
    throw new AppError("invalid", "cannot reach etcd: no endpoints", { field: "endpoints" });
  }

  function channel(endpoint: string): Channel {
    const known = channels.get(endpoint);
    if (known) return known;
    const opened = openChannel({ endpoints: [endpoint], ...(options.tls ? { tls: options.tls } : {}) });
    channels.set(endpoint, opened);
    return opened;
  }

  async function ask<Q, A>(method: Method<Q, A>, message: Q, signal: AbortSignal, timeoutMs?: number): Promise<A> {
    let last: unknown;
    for (const endpoint of endpoints) {
      signal.throwIfAborted();
      try {
        const answer = await at(endpoint, method, message, signal, timeoutMs);
        endpoints = [endpoint, ...endpoints.filter((other) => other !== endpoint)];
        return answer;
      } catch (error) {
        // Another member may succeed where this one is unavailable. Any other error would be the same everywhere.
        if (!(error instanceof AppError && (error.kind === "unavailable" || error.kind === "timeout"))) throw error;
        if (last === undefined || fromEtcd(error)) last = error;
      }
    }
    throw last;
  }

  const at = <Q, A>(endpoint: string, method: Method<Q, A>, message: Q, signal: AbortSignal, timeoutMs = attemptMs) =>
    channel(endpoint).unary(method.action, method.path, method.request, method.answer, message, {
      signal,
      timeoutMs,
    });

  /** Asks all endpoints in parallel; the first answer counts. */
  async function askAny<Q, A>(method: Method<Q, A>, message: Q, signal: AbortSignal): Promise<A> {
    const losers = new AbortController();
    const asked = AbortSignal.any([signal, losers.signal]);
    try {
      return await Promise.any(endpoints.map((endpoint) => at(endpoint, method, message, asked)));
    } catch (error) {
      throw error instanceof AggregateError ? error.errors[0] : error;
    } finally {
      losers.abort();
    }
  }

  /** Learners are left out, because they refuse nearly every call. */
  function learn(members: readonly ListedMember[]): readonly ListedMember[] {
    const voting = members.filter(({ isLearner }) => !isLearner);
    const known = new Set([...options.endpoints, ...voting.flatMap(({ clientUrls }) => clientUrls)]);
    endpoints = [...endpoints.filter((url) => known.has(url)), ...[...known].filter((url) => !endpoints.includes(url))];
    for (const [url, opened] of channels) {
      if (known.has(url)) continue;
      opened.close();
      channels.delete(url);
    }
    return members;
  }

  return {
    /** @param settled true: the quorum's list. false: the list of the member that answers, which works without quorum. */
    async list(settled: boolean, signal: AbortSignal): Promise<readonly ListedMember[]> {
      const request = { linearizable: settled };
      return learn((await (settled ? ask : askAny)(methods.list, request, signal)).members);
    },
    async addLearner(peerUrls: readonly string[], signal: AbortSignal): Promise<ListedMember> {
      const { member } = await ask(methods.add, { peerUrls: [...peerUrls], isLearner: true }, signal);
      if (member === undefined) throw new AppError("internal", "cannot add an etcd member: it answered with none");
      return member;
    },
    async remove(id: bigint, signal: AbortSignal): Promise<void> {
      learn((await ask(methods.remove, { id }, signal)).members);
    },
    async promote(id: bigint, signal: AbortSignal): Promise<void> {
      await ask(methods.promote, { id }, signal);
    },
    async setPeerUrls(id: bigint, peerUrls: readonly string[], signal: AbortSignal): Promise<void> {
      await ask(methods.update, { id, peerUrls: [...peerUrls] }, signal);
    },
    /** Only the leader accepts this call. */
    async moveLeader(leader: ListedMember, targetId: bigint, signal: AbortSignal): Promise<void> {
      const [endpoint] = leader.clientUrls;
      if (endpoint === undefined) throw new AppError("unavailable", "cannot reach etcd's leader: it has no client URL");
      await at(endpoint, methods.moveLeader, { targetId }, signal);
    },
    status: (endpoint: string, timeoutMs: number, signal: AbortSignal) =>
      at(endpoint, methods.status, {}, signal, timeoutMs),
    /** The member does not answer other calls meanwhile. */
    async defragment(endpoint: string, timeoutMs: number, signal: AbortSignal): Promise<void> {
      await at(endpoint, methods.defragment, {}, signal, timeoutMs);
    },
    /** The alarms of all members. */
    async alarms(signal: AbortSignal): Promise<readonly AlarmMember[]> {
      return (await ask(methods.alarm, { action: alarmAction.get, memberId: 0n, alarm: alarmType.none }, signal))
        .alarms;
    },
    async disarm(alarm: AlarmMember, signal: AbortSignal): Promise<void> {
      await ask(methods.alarm, { action: alarmAction.deactivate, ...alarm }, signal);
    },
    /** Returns when the compacted space is free in the file of this member; the others follow in their own time. */
    async compact(endpoint: string, revision: number, signal: AbortSignal): Promise<void> {
      try {
        await at(endpoint, methods.compact, { revision, physical: true }, signal, compactMs);
      } catch (error) {
        if (!isCompacted(error)) throw error;
      }
    },
    close(): void {
      for (const opened of channels.values()) opened.close();
    },
  };
}

/** An answer of etcd explains more than a failed connection to another member. */
const fromEtcd = (error: AppError): boolean => error.message.includes("etcdserver:");

interface Method<Q, A> {
  readonly action: string;
  readonly path: string;
  readonly request: MessageFns<Q>;
  readonly answer: MessageFns<A>;
}

const method = <Q, A>(action: string, path: string, request: MessageFns<Q>, answer: MessageFns<A>): Method<Q, A> => ({
  action,
  path: `/etcdserverpb.${path}`,
  request,
  answer,
});

const methods = {
  list: method("list the members of", "Cluster/MemberList", MemberListRequest, MemberListResponse),
  add: method("add a member to", "Cluster/MemberAdd", MemberAddRequest, MemberAddResponse),
  remove: method("remove a member of", "Cluster/MemberRemove", MemberRemoveRequest, MemberRemoveResponse),
  promote: method("promote a member of", "Cluster/MemberPromote", MemberPromoteRequest, MemberPromoteResponse),
  update: method("change a member of", "Cluster/MemberUpdate", MemberUpdateRequest, MemberUpdateResponse),
  moveLeader: method("transfer the leadership of", "Maintenance/MoveLeader", MoveLeaderRequest, MoveLeaderResponse),
  defragment: method("defragment", "Maintenance/Defragment", DefragmentRequest, DefragmentResponse),
  alarm: method("ask the alarms of", "Maintenance/Alarm", AlarmRequest, AlarmResponse),
  compact: method("compact", "KV/Compact", CompactionRequest, CompactionResponse),
  status: method("ask the state of", "Maintenance/Status", StatusRequest, StatusResponse),
};
