import { isDeepStrictEqual } from "node:util";
import { isKind } from "@k8sd/lib/app-error.ts";
import { z } from "zod";
import { followObjects } from "../../../core/kube/follow-objects.ts";
import type { KubeClient } from "../../../core/kube/kube-client.ts";
import { type Node, nodes } from "../../../core/kube/resources.ts";
import type { Controller } from "../../../core/operations/controller.ts";
import type { KnownMember } from "../../../core/peers/roster.ts";
import { probeAnnotation } from "../probe/pod-probe.ts";
import type { TunnelChoice, Votes } from "./tunnel-choice.ts";

/** The node's votes as JSON. Also without votes, it shows that the node's release follows `network.routing`. */
export const votesAnnotation = "k8sd.io/tunnels";

/** While the node is alone, or the API server is away. */
const retryMs = 2_000;
/** A change of `network.routing` can end votes. */
const publishMs = 10_000;

const votesSchema = z.record(z.string(), z.enum(["wanted", "working"]));

export interface VotesDeps {
  /** Name of this node. */
  readonly name: string;
  readonly members: () => readonly Pick<KnownMember, "name" | "podCidrs">[];
  readonly choice: Pick<TunnelChoice, "see" | "votes">;
}

/** A kubelet can write any text on its Node, so the votes are validated. @param counts selects Pod ranges */
function readVotes(node: Node, counts: (range: string) => boolean): Votes | undefined {
  const text = node.metadata?.annotations?.[votesAnnotation];
  if (text === undefined) return undefined;
  try {
    const votes = Object.entries(votesSchema.parse(JSON.parse(text)));
    return Object.fromEntries(votes.filter(([range]) => counts(range)));
  } catch {
    return {};
  }
}

/** Follows the votes of all nodes. @param kube the API server as a user that may watch all Nodes */
export function followTunnelVotes(
  { name: own, members, choice }: VotesDeps,
  kube: () => Promise<KubeClient>,
): Controller {
  function reduce(node: Node) {
    const name = node.metadata?.name ?? "";
    const ranges = members().flatMap((member) => (member.name === own ? member.podCidrs : []));
    const votes = readVotes(node, (range) => name === own || ranges.includes(range));
    // A new probe counts as a change, so that it is asked at once.
    return votes && { name, votes, probe: node.metadata?.annotations?.[probeAnnotation]?.slice(0, 100) };
  }

  return {
    name: "follow-tunnel-votes",
    reconcile: async (signal) => {
      if (members().length < 2) return retryMs;
      return whileAvailable(async () => {
        using client = await kube();
        return await followObjects(
          client,
          nodes,
          reduce,
          (found) => choice.see(new Map([...found.values()].map(({ name, votes }) => [name, votes]))),
          signal,
        );
      });
    },
  };
}

/** Writes this node's votes on its Node. @param kube the API server as the node's kubelet */
export function publishTunnelVotes({ name, choice }: VotesDeps, kube: () => Promise<KubeClient>): Controller {
  return {
    name: "publish-tunnel-votes",
    reconcile: async (signal) => {
      const votes = choice.votes();
      if (votes === undefined || isDeepStrictEqual(votes.wanted, votes.published)) return publishMs;
      return whileAvailable(async () => {
        using client = await kube();
        const annotations = { [votesAnnotation]: JSON.stringify(votes.wanted) };
        await client.patch(nodes, { name }, { metadata: { annotations } }, { signal });
        return publishMs;
      });
    },
  };
}

/** Other conditions report an API server that is away and a Node that is not registered. */
async function whileAvailable(work: () => Promise<number>): Promise<number> {
  try {
    return await work();
  } catch (error) {
    if (isKind(error, "unavailable") || isKind(error, "timeout") || isKind(error, "not-found")) return retryMs;
    throw error;
  }
}
