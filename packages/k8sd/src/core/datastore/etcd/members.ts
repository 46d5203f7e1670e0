import type { ListedMember } from "@k8sd/datastore/client/datastore.ts";
import { AppError, isKind } from "@k8sd/lib/app-error.ts";
import { poll, withDeadline } from "@k8sd/lib/wait.ts";
import { adviceFor } from "./member-advice.ts";
import { createMemberCalls, type EtcdMembersOptions } from "./member-calls.ts";
import {
  describeMember,
  describeQuorum,
  findMember,
  quorumWithout,
  reasonText,
  refusalOf,
  sameUrls,
} from "./member-facts.ts";
import { withHealth } from "./member-status.ts";
import type {
  EtcdMember,
  EtcdMemberList,
  EtcdMembers,
  MemberCall,
  MemberReference,
  RemoveMember,
} from "./member-types.ts";

/** Members answer in a millisecond; a busy disk can delay one for most of a second. */
const healthMs = 1_500;
const defaultTimeoutMs = 60_000;
/** Learners are promoted within seconds, so that frequent polls keep the queue moving. */
const intervalMs = 250;
/** A healthy member may miss one health check; a removal is refused only after this many. */
const checksBeforeRefusal = 3;

/** For the look at the machines of members that do not answer. */
const adviceMs = 3_000;

export function createEtcdMembers(options: EtcdMembersOptions): EtcdMembers {
  const calls = createMemberCalls(options);
  const closed = new AbortController();

  const look = async (settled: boolean, signal: AbortSignal): Promise<EtcdMemberList> =>
    withHealth(calls, await calls.list(settled, signal), healthMs, signal);

  /** Adds the members' state to an error that means "not yet". */
  async function notYet(error: unknown, signal: AbortSignal): Promise<AppError> {
    const seen = await look(false, signal).catch(() => undefined);
    const state = seen === undefined ? "no member answers" : describeQuorum(seen.members);
    return new NotYet(`${reasonText(error)} (${state})`, seen?.members, error);
  }

  const advise = (members?: readonly EtcdMember[]): Promise<string> =>
    adviceFor(members, options, AbortSignal.timeout(adviceMs));

  /** Repeats an attempt until it has a result. Retries what etcd cannot decide now, throws what it will never accept. */
  async function until<T>(
    what: string,
    call: MemberCall,
    attempt: (signal: AbortSignal) => Promise<T | undefined>,
  ): Promise<T> {
    const tell = (note: string) => call.onProgress?.({ done: 0, of: 1, note });
    const signal = AbortSignal.any([call.signal, closed.signal]);
    const tryOnce = async (deadline: AbortSignal): Promise<T | undefined> => {
      try {
        return await attempt(deadline);
      } catch (error) {
        deadline.throwIfAborted();
        if (error instanceof Waiting) tell(error.message);
        if (error instanceof Waiting || refusalOf(error) !== "unsettled") throw error;
        const reason = await notYet(error, deadline);
        tell(reason.message);
        throw reason;
      }
    };
    const deadlineMs = call.timeoutMs ?? defaultTimeoutMs;
    try {
      return await poll(tryOnce, { what, deadlineMs, signal, intervalMs });
    } catch (error) {
      const reason = isKind(error, "timeout") ? error.cause : undefined;
      if (!(error instanceof AppError && reason instanceof NotYet)) throw error;
      throw new AppError("timeout", error.message, { remedy: await advise(reason.members), cause: reason });
    }
  }

  async function removeOnce(who: MemberReference, call: RemoveMember, state: RemovalState, signal: AbortSignal) {
    const seen = await look(true, signal);
    const member = findMember(seen.members, who);
    if (member === undefined) return state.asked ? "removed" : "absent";
    if (!member.isLearner) refuseToBreak(member, seen, call.force ?? false, state);
    if (member.id === seen.leader) await handOver(member, seen, signal, call);
    call.onProgress?.({ done: 0, of: 1, note: `removing ${describeMember(member)}` });
    state.asked = true;
    try {
      await calls.remove(member.id, signal);
    } catch (error) {
      if (refusalOf(error) !== "not-found") throw error;
    }
    return "removed";
  }

  /** Transfers the leadership, which saves the cluster an election. */
  async function handOver(leader: EtcdMember, seen: EtcdMemberList, signal: AbortSignal, call: MemberCall) {
    const applied = (member: EtcdMember) => (member.health.ok ? member.health.raftAppliedIndex : -1);
    const [next] = seen.members
      .filter(({ id, isLearner, health }) => id !== leader.id && !isLearner && health.ok)
      .sort((a, b) => applied(b) - applied(a));
    if (next === undefined) return;
    call.onProgress?.({ done: 0, of: 1, note: `${describeMember(next)} becomes the leader` });
    try {
      await calls.moveLeader(leader, next.id, signal);
    } catch (error) {
      signal.throwIfAborted();
      // The removal then costs an election of about a second.
      call.onProgress?.({ done: 0, of: 1, note: reasonText(error) });
    }
  }

  return {
    async list(call) {
      const timeoutMs = call.timeoutMs ?? healthMs;
      const signal = AbortSignal.any([call.signal, closed.signal]);
      // Half of the time for the list, the other half for the members' health.
      const members = await calls
        .list(call.settled ?? false, withDeadline(signal, timeoutMs / 2))
        .catch(async (error: unknown) => {
          signal.throwIfAborted();
          throw new AppError("unavailable", `cannot list the members of etcd within ${timeoutMs / 1000} s`, {
            remedy: await advise(),
            cause: error,
          });
        });
      return withHealth(calls, members, timeoutMs / 2, signal);
    },

    addLearner(call) {
      const { name, peerUrls, fresh } = call;
      return until(`add etcd member ${name}`, call, async (signal) => {
        const members = await calls.list(true, signal);
        const mine = members.find((member) => sameUrls(member.peerUrls, peerUrls));
        if (mine !== undefined) {
          if (!fresh || mine.name === "") return mine;
          await refuseIfItRuns(mine, signal);
          call.onProgress?.({ done: 0, of: 1, note: `replacing the membership that ${name} had before` });
          await removeOnce({ id: mine.id }, { ...call, force: false }, { asked: false, refusals: 0 }, signal);
          return undefined;
        }
        refuseOverlap(members, name, peerUrls);
        const learner = members.find(({ isLearner }) => isLearner);
        if (learner === undefined) return await addNow(peerUrls, signal);
        if (!(await call.isAbandoned?.(learner))) throw new Waiting(`${describeMember(learner)} is joining`);
        call.onProgress?.({ done: 0, of: 1, note: `removing ${describeMember(learner)}, whose join was abandoned` });
        await calls.remove(learner.id, signal);
        return undefined;
      });
    },

    async awaitCaughtUp(id, call) {
      let target: number | undefined;
      await until(`see etcd member ${id.toString(16)} caught up`, call, async (signal) => {
        const { members } = await look(true, signal);
        const member = expectMember(members, id);
        if (!member.isLearner) return true;
        if (!member.health.ok) throw new Waiting(`${describeMember(member)}: ${member.health.reason}`);
        const leader = members.find(({ health }) => health.ok && health.leader);
        target ??= leader?.health.ok ? leader.health.raftIndex : undefined;
        if (target === undefined) throw new Waiting("the leader does not answer");
        const done = Math.min(member.health.raftAppliedIndex, target);
        call.onProgress?.({ done, of: target, note: `${describeMember(member)} catches up` });
        return done >= target ? true : undefined;
      });
    },

    promote(id, call) {
      return until(`promote etcd member ${id.toString(16)}`, call, async (signal) => {
        try {
          await calls.promote(id, signal);
        } catch (error) {
          const refusal = refusalOf(error);
          if (refusal === "not-in-step") throw new Waiting("the learner is not in step with the leader yet");
          if (refusal !== "not-a-learner" && refusal !== "not-found") throw error;
        }
        const member = expectMember(await calls.list(true, signal), id);
        return member.isLearner ? undefined : member;
      });
    },

    remove(who, call) {
      const state: RemovalState = { asked: false, refusals: 0 };
      const name = "id" in who ? who.id.toString(16) : "name" in who ? who.name : who.peerUrl;
      return until(`remove etcd member ${name}`, call, (signal) => removeOnce(who, call, state, signal));
    },

    async setPeerUrls(id, peerUrls, call) {
      await until(`move etcd member ${id.toString(16)}`, call, async (signal) => {
        expectMember(await calls.list(true, signal), id);
        await calls.setPeerUrls(id, peerUrls, signal);
        return true;
      });
    },

    async [Symbol.asyncDispose]() {
      closed.abort(new AppError("cancelled", "cannot ask etcd: its client is closed"));
      calls.close();
    },
  };

  async function addNow(peerUrls: readonly string[], signal: AbortSignal): Promise<ListedMember> {
    try {
      return await calls.addLearner(peerUrls, signal);
    } catch (error) {
      const refusal = refusalOf(error);
      if (refusal === "too-many-learners") throw new Waiting("another member is joining");
      // An attempt whose answer was lost, or another caller, has added it: the next list contains it.
      if (refusal === "peer-exists") throw new Waiting("the member is being added");
      // etcd derives member IDs from URLs and the current second: within the second of a removal the ID is a removed one.
      if (refusal === "not-found") throw new Waiting("the previous membership is being removed");
      throw error;
    }
  }

  async function refuseIfItRuns(mine: ListedMember, signal: AbortSignal): Promise<void> {
    const seen = await withHealth(calls, [mine], healthMs, signal);
    if (!seen.members[0]?.health.ok) return;
    throw new AppError(
      "conflict",
      `cannot add an etcd member at ${mine.peerUrls.join(", ")}: member ${describeMember(mine)} runs there`,
      { remedy: "Give this node an address of its own with --address." },
    );
  }
}

/** etcd cannot decide now, because of the state of its members. */
class NotYet extends AppError {
  readonly members: readonly EtcdMember[] | undefined;

  constructor(message: string, members: readonly EtcdMember[] | undefined, cause: unknown) {
    super("unavailable", message, { cause });
    this.members = members;
  }
}

/** Not a failure, but the reason for another attempt. */
class Waiting extends AppError {
  constructor(message: string) {
    super("unavailable", message);
  }
}

interface RemovalState {
  /** True once the removal was requested: a missing member then counts as removed by us. */
  asked: boolean;
  refusals: number;
}

function refuseToBreak(member: EtcdMember, seen: EtcdMemberList, force: boolean, state: RemovalState): void {
  if (seen.quorum.voters === 1) {
    throw new AppError("conflict", `cannot remove etcd member ${describeMember(member)}: it is the last voter`, {
      remedy: "Add another control plane first.",
    });
  }
  const after = quorumWithout(seen.members, member.id);
  if (force || after.has) return;
  state.refusals += 1;
  const facts = `then ${after.healthyVoters} of ${after.voters} voting members are healthy and ${after.needed} are needed`;
  const message = `cannot remove etcd member ${describeMember(member)}: ${facts} (${describeQuorum(seen.members)})`;
  if (state.refusals < checksBeforeRefusal) throw new Waiting(message);
  throw new AppError("conflict", message, {
    remedy: "Restore the other members or remove the lost ones first; --force removes this one anyway.",
  });
}

function refuseOverlap(members: readonly ListedMember[], name: string, peerUrls: readonly string[]): void {
  const other = members.find((member) => member.peerUrls.some((url) => peerUrls.includes(url)));
  if (other === undefined) return;
  throw new AppError("conflict", `cannot add etcd member ${name}: ${describeMember(other)} has one of its peer URLs`, {
    remedy: `Give ${name} another address.`,
  });
}

function expectMember<M extends ListedMember>(members: readonly M[], id: bigint): M {
  const member = findMember(members, { id });
  if (member !== undefined) return member;
  throw new AppError("not-found", `cannot find etcd member ${id.toString(16)}: it was removed`, {
    remedy: "Join again: the membership was revoked.",
  });
}
