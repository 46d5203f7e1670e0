/** "unknown" means that the command failed, but the operation may have succeeded partly or completely. */
export type Outcome = "ok" | "unknown";

export interface Operation {
  readonly kind: "join" | "remove";
  /** The address of the node that joins or is removed. */
  readonly node: string;
  readonly name: string;
  /** The token of a join. */
  readonly token?: string;
  readonly beganAt: number;
  readonly endedAt: number;
  readonly outcome: Outcome;
  readonly output: string;
}

export interface KnownMember {
  readonly address: string;
  readonly name: string;
  readonly state: string;
}

/** The members of the ledger at some moment between `beganAt` and `endedAt`. */
export interface Sighting {
  readonly beganAt: number;
  readonly endedAt: number;
  readonly members: readonly KnownMember[];
}

export interface History {
  readonly operations: readonly Operation[];
  readonly sightings: readonly Sighting[];
  /** The allowed uses of each token. */
  readonly tokens: Readonly<Record<string, number>>;
  /** The final state, after all operations have ended. */
  readonly end: {
    readonly members: readonly KnownMember[];
    /** The name that each node reports, by address. */
    readonly own: Readonly<Record<string, string>>;
    /** The uses that the cluster counted for each token. */
    readonly used: Readonly<Record<string, number>>;
  };
}

/** Returns what must never happen but did. */
export function violations(history: History): readonly string[] {
  return [...overusedTokens(history), ...sharedNames(history), ...lostJoins(history), ...unfinishedRemovals(history)];
}

function overusedTokens({ operations, tokens, end }: History): readonly string[] {
  return Object.entries(tokens).flatMap(([token, uses]) => {
    const joined = operations.filter((each) => each.kind === "join" && each.token === token && each.outcome === "ok");
    const counted = end.used[token] ?? 0;
    return [
      ...(joined.length > uses
        ? [`token ${token} for ${uses} nodes was used by ${joined.map(({ node }) => node).join(", ")}`]
        : []),
      ...(counted > uses ? [`token ${token} for ${uses} nodes has ${counted} counted uses`] : []),
      ...(joined.length > counted && token in end.used
        ? [`token ${token} was used by ${joined.length} nodes and has ${counted} counted uses`]
        : []),
    ];
  });
}

function sharedNames({ sightings, end }: History): readonly string[] {
  const own = Object.values(end.own);
  return [
    ...sightings.flatMap(({ beganAt, members }) =>
      duplicates(members.map(({ name }) => name)).map((name) => `two members had the name ${name} at ${beganAt}`),
    ),
    ...duplicates(own).map((name) => `two nodes report the name ${name}`),
  ];
}

/** Finds acknowledged joins whose node is not a member, although it was not removed. */
function lostJoins({ operations, sightings, end }: History): readonly string[] {
  return operations.flatMap((join) => {
    if (join.kind !== "join" || join.outcome !== "ok") return [];
    const removal = operations.find(
      ({ kind, node, beganAt }) => kind === "remove" && node === join.node && beganAt >= join.endedAt,
    );
    const until = removal?.beganAt ?? Number.POSITIVE_INFINITY;
    const isMember = (members: readonly KnownMember[]): boolean =>
      members.some(({ address, name, state }) => address === join.node && name === join.name && state === "active");
    const missing = sightings.find(
      (sighting) => sighting.beganAt > join.endedAt && sighting.endedAt < until && !isMember(sighting.members),
    );
    if (missing !== undefined)
      return [`${join.node} joined as ${join.name}, but was not a member at ${missing.beganAt}`];
    if (removal !== undefined) return [];
    return [
      ...(isMember(end.members) ? [] : [`${join.node} joined as ${join.name}, but is not a member at the end`]),
      ...(end.own[join.node] === join.name
        ? []
        : [`${join.node} joined as ${join.name}, but reports the name ${end.own[join.node]}`]),
    ];
  });
}

/** Finds acknowledged removals whose node is still a member, although it did not join again. */
function unfinishedRemovals({ operations, end }: History): readonly string[] {
  return operations.flatMap(({ kind, node, outcome, endedAt }) => {
    const rejoined = operations.some((each) => each.kind === "join" && each.node === node && each.endedAt > endedAt);
    if (kind !== "remove" || outcome !== "ok" || rejoined) return [];
    return [
      ...(end.members.some(({ address }) => address === node) ? [`${node} was removed, but is still a member`] : []),
      ...(end.own[node] === undefined ? [] : [`${node} was removed, but reports the name ${end.own[node]}`]),
    ];
  });
}

function duplicates(values: readonly string[]): readonly string[] {
  return [...new Set(values.filter((value, index) => values.indexOf(value) !== index))];
}
