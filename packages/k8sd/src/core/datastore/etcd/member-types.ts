import type { ListedMember } from "@k8sd/datastore/client/datastore.ts";

/** Selects a member by etcd's ID, its node's name or its peer URL. */
export type MemberReference = { readonly id: bigint } | { readonly name: string } | { readonly peerUrl: string };

export type MemberHealth =
  | {
      readonly ok: true;
      readonly version: string;
      readonly leader: boolean;
      readonly raftIndex: number;
      readonly raftAppliedIndex: number;
      readonly dbSize: number;
      readonly dbSizeInUse: number;
      readonly answerMs: number;
    }
  | { readonly ok: false; readonly reason: string };

export interface EtcdMember extends ListedMember {
  /** False until its process has run once and published its name and client URLs. */
  readonly started: boolean;
  readonly health: MemberHealth;
}

export interface EtcdQuorum {
  readonly voters: number;
  readonly healthyVoters: number;
  /** Healthy voters that a write needs. */
  readonly needed: number;
  readonly has: boolean;
  /** Healthy voters that may fail before writes stop. */
  readonly canLose: number;
}

export interface EtcdMemberList {
  readonly members: readonly EtcdMember[];
  readonly quorum: EtcdQuorum;
  readonly leader: bigint | undefined;
}

export interface MemberProgress {
  readonly done: number;
  readonly of: number;
  readonly note: string;
}

export interface MemberCall {
  readonly signal: AbortSignal;
  /** For the whole call, including its waits. */
  readonly timeoutMs?: number;
  readonly onProgress?: (progress: MemberProgress) => void;
}

export interface AddLearner extends MemberCall {
  readonly name: string;
  readonly peerUrls: readonly string[];
  /**
   * The node has no data of an earlier membership (a wiped or new machine). A member with its peer URL that already ran is
   * then replaced, because a voter that lost entries it had acknowledged breaks Raft's guarantees.
   */
  readonly fresh: boolean;
  /**
   * Tells whether another learner's join was abandoned; such a learner is removed. Without this function, the call waits for
   * the other learner.
   */
  readonly isAbandoned?: (learner: ListedMember) => Promise<boolean>;
}

export interface RemoveMember extends MemberCall {
  /** Removes a healthy voter even when the others then have no quorum. */
  readonly force?: boolean;
}

/** The members of a managed etcd. Every call tries all endpoints, is idempotent and has a deadline. */
export interface EtcdMembers extends AsyncDisposable {
  /**
   * All members with their health. Works without quorum, with the list of a reachable member; `settled` requires the quorum's
   * list.
   */
  list(call: {
    readonly signal: AbortSignal;
    readonly timeoutMs?: number;
    readonly settled?: boolean;
  }): Promise<EtcdMemberList>;
  /**
   * Adds a learner, or returns the existing member with these peer URLs. Waits while another learner is joining and while the
   * cluster cannot accept a member.
   */
  addLearner(call: AddLearner): Promise<ListedMember>;
  /** Waits until the learner has applied everything that was written before this call. */
  awaitCaughtUp(id: bigint, call: MemberCall): Promise<void>;
  /** Makes a learner a voter once it has caught up; does nothing for a voter. */
  promote(id: bigint, call: MemberCall): Promise<ListedMember>;
  /** Removes a member; a leader transfers its leadership first. */
  remove(who: MemberReference, call: RemoveMember): Promise<"removed" | "absent">;
  /** For a node whose address changed. */
  setPeerUrls(id: bigint, peerUrls: readonly string[], call: MemberCall): Promise<void>;
}
