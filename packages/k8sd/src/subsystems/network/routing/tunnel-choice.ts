import { isIpv6 } from "@k8sd/lib/ip.ts";
import type { RoutingMode } from "../../../core/config/routing.ts";
import type { KnownMember } from "../../../core/peers/roster.ts";

/** A node's vote for a tunnel to another node. "wanted": the probe fails; "working": it succeeds through the tunnel. */
export type Vote = "wanted" | "working";

/** By the Pod range of the other node, so that each IP family has its own. */
export type Votes = Readonly<Record<string, Vote>>;

/** How packets travel to a Pod range. "tunnel" is a choice; "remote" is a tunnel to a node in another network. */
export type Way = "direct" | "tunnel" | "remote" | "encrypted";

export interface TunnelChoiceDeps {
  readonly members: () => readonly Pick<KnownMember, "id" | "name" | "podCidrs">[];
  readonly mode: () => RoutingMode;
  readonly tunnelPort: () => number;
  /** Called when there is something new to probe or to publish. */
  readonly changed: (what: "ways" | "votes") => void;
  /** Monotonic, in milliseconds. */
  readonly now: () => number;
}

/** A tunnel is undone after this many failed probes. The second one is without offloads. */
const failuresToUndo = 3;
/** Until the next trial of a tunnel that did not help. Somebody may have opened its port. */
const retryMs = 60_000;

interface Pair {
  route?: { readonly way: Way; readonly since: number };
  vote?: Vote | undefined;
  failures: number;
  /** When a tunnel was last undone. */
  undoneAt?: number | undefined;
  /** Why this node could not write the route. */
  error?: string | undefined;
}

/**
 * Decides which nodes of one network use a tunnel. Each node publishes its votes, and a pair has a tunnel while both vote for it.
 * So both ends agree, no node decides about other pairs, and a node that is down, starting or of an earlier release causes no switch.
 */
export function createTunnelChoice(selfId: string, { members, mode, tunnelPort, changed, now }: TunnelChoiceDeps) {
  /** By the Pod range of the other node. */
  const pairs = new Map<string, Pair>();
  /** By the name of the node; without those of earlier releases. Undefined until the API server has responded. */
  let published: ReadonlyMap<string, Votes> | undefined;
  /** A network that drops the packets to one node probably drops those to all. */
  let suspectsAll = false;

  const self = () => members().find(({ id }) => id === selfId);
  const ownerOf = (range: string) => members().find(({ podCidrs }) => podCidrs.includes(range));
  const votesOf = (member: { readonly name: string } | undefined) => member && published?.get(member.name);

  function pairOf(range: string): Pair {
    const pair = pairs.get(range) ?? { failures: 0 };
    pairs.set(range, pair);
    return pair;
  }

  /** The vote of the range's node about this one. */
  function theirVote(range: string): Vote | undefined {
    const own = self()?.podCidrs.find((cidr) => isIpv6(cidr) === isIpv6(range));
    return own === undefined ? undefined : votesOf(ownerOf(range))?.[own];
  }

  function vote(pair: Pair, next: Vote | undefined): void {
    if (pair.vote === next) return;
    pair.vote = next;
    pair.failures = 0;
    changed("votes");
  }

  function succeeded(pair: Pair, way: Way): void {
    if (way === "tunnel" && pair.vote === undefined) return;
    if (way === "tunnel" && pair.vote === "wanted") {
      suspectsAll = true;
      changed("ways");
    }
    vote(pair, way === "tunnel" ? "working" : undefined);
    pair.undoneAt = undefined;
    pair.error = undefined;
  }

  function failed(pair: Pair, way: Way, theirs: Vote | undefined): void {
    if (pair.vote === undefined) {
      if (way === "direct" && now() - (pair.undoneAt ?? Number.NEGATIVE_INFINITY) >= retryMs) vote(pair, "wanted");
      return;
    }
    vote(pair, "wanted");
    // A node that restarts still says "working", and keeps its tunnel.
    pair.failures = theirs === "wanted" ? pair.failures + 1 : 0;
    if (pair.failures < failuresToUndo) return;
    vote(pair, undefined);
    pair.undoneAt = now();
  }

  return {
    /** Takes the votes on the Node objects. They are also the only store of this node's own. */
    see(votes: ReadonlyMap<string, Votes>): void {
      const isFirst = published === undefined;
      published = votes;
      for (const [range, own] of isFirst ? Object.entries(votesOf(self()) ?? {}) : []) {
        // A failure from before the restart says nothing about now.
        if (own === "working" || theirVote(range) === "working") pairOf(range).vote = own;
      }
      for (const [range, pair] of pairs) {
        const wasOnTrial = pair.vote === "wanted" && pair.route?.way === "tunnel";
        if (wasOnTrial && theirVote(range) === undefined) pair.undoneAt = now();
      }
      changed("ways");
      changed("votes");
    },

    /** This node's votes, and those on its Node; undefined until the latter are known. */
    votes(): { readonly wanted: Votes; readonly published: Votes | undefined } | undefined {
      if (published === undefined) return undefined;
      for (const [range, pair] of pairs) {
        if (ownerOf(range) === undefined) pairs.delete(range);
        else if (mode() === "direct") pair.vote = undefined;
      }
      const cast = [...pairs].flatMap(([range, pair]) => (pair.vote ? [[range, pair.vote] as const] : []));
      return { wanted: Object.fromEntries(cast), published: votesOf(self()) };
    },

    /**
     * Whether the route to a Pod range takes the tunnel although its node is in this network.
     * @param present whether it does now; undefined without a route
     */
    usesTunnel(range: string, present: boolean | undefined): boolean {
      if (mode() === "direct") return false;
      if (published === undefined) return present ?? mode() === "tunnel";
      const own = votesOf(self());
      if (mode() === "tunnel") return own !== undefined && votesOf(ownerOf(range)) !== undefined;
      return own?.[range] !== undefined && theirVote(range) !== undefined;
    },

    /** Records the route that the kernel has for a Pod range. */
    routed(range: string, way: Way): void {
      const pair = pairOf(range);
      if (way !== "direct") pair.error = undefined;
      if (pair.route?.way === way) return;
      pair.route = { way, since: now() };
      changed("ways");
      // `network.routing=direct` ends the votes, also when it lasts only a moment.
      changed("votes");
    },

    /** Records why the route to a Pod range could not be written. */
    refused(range: string, error: string): void {
      pairOf(range).error = error;
    },

    wayTo: (range: string): Way | undefined => pairs.get(range)?.route?.way,

    /** Takes the result of a probe that began at the given time. */
    probed(range: string, isReached: boolean, beganAt: number): void {
      const pair = pairOf(range);
      if (mode() !== "auto" || published === undefined || pair.route === undefined) return;
      const { way, since } = pair.route;
      if (since > beganAt || (way !== "direct" && way !== "tunnel")) return;
      if (isReached) succeeded(pair, way);
      else failed(pair, way, theirVote(range));
    },

    /** Names of the nodes that the next probe must include. */
    takeUrgent(): readonly string[] {
      const isAll = suspectsAll;
      suspectsAll = false;
      const isOpen = (range: string): boolean => {
        const own = pairs.get(range)?.vote;
        return own === "wanted" || (own === undefined && (isAll || theirVote(range) !== undefined));
      };
      if (mode() !== "auto") return [];
      return members().flatMap(({ id, name, podCidrs }) => (id !== selfId && podCidrs.some(isOpen) ? [name] : []));
    },

    /** What else an administrator should know about a Pod range that the probe does not reach. */
    advice(range: string): string | undefined {
      const { route, undoneAt, error } = pairs.get(range) ?? {};
      if (error !== undefined) return `This node could not change the route: ${error}.`;
      if (route?.way === "tunnel" && mode() === "auto") return "The direct route did not work either.";
      if (route?.way !== "direct") return undefined;
      if (mode() === "direct") return "Or allow a tunnel with 'k8s set network.routing=auto'.";
      const owner = ownerOf(range);
      if (published !== undefined && votesOf(owner) === undefined) {
        return `Or upgrade k8sd on ${owner?.name}, so that both nodes can switch to a tunnel.`;
      }
      if (undoneAt === undefined) return undefined;
      return `A tunnel did not help; for it, the firewalls of both nodes and the network must accept UDP port ${tunnelPort()}.`;
    },
  };
}

export type TunnelChoice = ReturnType<typeof createTunnelChoice>;
