import type { ListedMember } from "@k8sd/datastore/client/datastore.ts";
import { AppError, errorText } from "@k8sd/lib/app-error.ts";
import type { EtcdMember, EtcdQuorum, MemberReference } from "./member-types.ts";

const majority = (voters: number): number => Math.floor(voters / 2) + 1;

export function quorumOf(members: readonly Pick<EtcdMember, "isLearner" | "health">[]): EtcdQuorum {
  const voting = members.filter(({ isLearner }) => !isLearner);
  const healthyVoters = voting.filter(({ health }) => health.ok).length;
  return quorumFacts(voting.length, healthyVoters);
}

function quorumFacts(voters: number, healthyVoters: number): EtcdQuorum {
  const needed = majority(voters);
  const has = voters > 0 && healthyVoters >= needed;
  return { voters, healthyVoters, needed, has, canLose: has ? healthyVoters - needed : 0 };
}

/** The quorum after the removal of this member. */
export function quorumWithout(members: readonly EtcdMember[], id: bigint): EtcdQuorum {
  return quorumOf(members.filter((member) => member.id !== id));
}

export function describeMember(member: Pick<ListedMember, "id" | "name" | "peerUrls">): string {
  return member.name === "" ? `${member.id.toString(16)} (${member.peerUrls.join(", ")})` : member.name;
}

/** "2 of 3 voting members are healthy; n3: connection refused". */
export function describeQuorum(members: readonly EtcdMember[]): string {
  const { voters, healthyVoters } = quorumOf(members);
  const failing = members.flatMap((member) =>
    member.isLearner || member.health.ok ? [] : [`${describeMember(member)}: ${member.health.reason}`],
  );
  return [`${healthyVoters} of ${voters} voting members are healthy`, ...failing].join("; ");
}

export function sameUrls(a: readonly string[], b: readonly string[]): boolean {
  const sorted = (urls: readonly string[]) => [...new Set(urls)].sort().join(" ");
  return sorted(a) === sorted(b);
}

/** Throws when the name is ambiguous. */
export function findMember<M extends ListedMember>(members: readonly M[], who: MemberReference): M | undefined {
  if ("id" in who) return members.find(({ id }) => id === who.id);
  if ("peerUrl" in who) return members.find(({ peerUrls }) => peerUrls.includes(who.peerUrl));
  const named = members.filter(({ name }) => name === who.name);
  if (named.length > 1) {
    throw new AppError("conflict", `cannot select an etcd member: ${named.length} members are named ${who.name}`, {
      remedy: `Select it by its peer URL: ${named.flatMap(({ peerUrls }) => peerUrls).join(", ")}.`,
    });
  }
  return named[0];
}

/**
 * Peer URLs by member name for a new member's first start. etcd rejects them unless they match the cluster's member list, so
 * read the list after the member was added and right before its start.
 */
export function initialCluster(
  members: readonly ListedMember[],
  self: { readonly name: string; readonly peerUrl: string },
): Readonly<Record<string, string>> {
  const peers: Record<string, string> = {};
  if (!members.some(({ peerUrls }) => peerUrls.includes(self.peerUrl))) {
    throw new AppError("not-found", `cannot start etcd on ${self.name}: the cluster has no member at ${self.peerUrl}`, {
      remedy: "Join again: the membership was revoked.",
    });
  }
  for (const member of members) {
    const [url, ...others] = member.peerUrls;
    if (url === undefined || others.length > 0) {
      throw new AppError(
        "conflict",
        `cannot start etcd: member ${describeMember(member)} does not have exactly one peer URL`,
        {
          remedy: "Set one with 'etcdctl member update'.",
        },
      );
    }
    peers[nameFor(member, url === self.peerUrl, self.name)] = url;
  }
  return peers;
}

/** etcd only needs distinct names here: unnamed members, and namesakes of the new one, get their ID. */
function nameFor(member: ListedMember, isSelf: boolean, self: string): string {
  if (isSelf) return self;
  const number = member.id.toString(16);
  if (member.name === "") return number;
  return member.name === self ? `${member.name}-${number}` : member.name;
}

export type Refusal =
  /** etcd allows one learner at a time. */
  | "too-many-learners"
  | "peer-exists"
  | "not-found"
  /** It was promoted already. */
  | "not-a-learner"
  | "not-in-step"
  | "not-leader"
  /** No decision is possible now: no leader, no quorum, an unhealthy member, a request that timed out. */
  | "unsettled"
  | "other";

const texts: readonly (readonly [RegExp, Refusal])[] = [
  [/too many learner members/, "too-many-learners"],
  [/Peer URLs already exists|member ID already exist/i, "peer-exists"],
  [/member not found/, "not-found"],
  [/in sync with leader/, "not-in-step"],
  [/can only promote a learner member/, "not-a-learner"],
  [/not leader/, "not-leader"],
  [
    /unhealthy cluster|not enough started members|no leader|leader changed|request timed out|bad leader transferee/,
    "unsettled",
  ],
];

/** Distinguishes errors by their text, because several reasons share one status code. */
export function refusalOf(error: unknown): Refusal {
  if (!(error instanceof AppError)) return "other";
  const text = errorText(error);
  const known = texts.find(([pattern]) => pattern.test(text))?.[1];
  return known ?? (error.kind === "unavailable" || error.kind === "timeout" ? "unsettled" : "other");
}

/** The part of an error that names the reason: without gRPC's text around a connection error and without etcd's prefix. */
export function reasonText(error: unknown): string {
  const text = error instanceof AppError ? error.message : errorText(error);
  const connection = /No connection established: (.*)$/s.exec(text)?.[1];
  return connection ?? /etcdserver: (.*)$/.exec(text)?.[1] ?? text;
}
