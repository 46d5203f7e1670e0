import { isKind } from "@k8sd/lib/app-error.ts";
import { z } from "zod";
import type { Node } from "../../../core/kube/resources.ts";
import type { KnownMember } from "../../../core/peers/roster.ts";
import type { TunnelChoice, Votes } from "./tunnel-choice.ts";

/** The node's votes as JSON. Also without votes, it shows that the node's release follows `network.routing`. */
export const votesAnnotation = "k8sd.io/tunnels";

/** While the node is alone, or the API server is away. */
export const retryMs = 2_000;

const votesSchema = z.record(z.string(), z.enum(["wanted", "working"]));

export interface VotesDeps {
  /** Name of this node. */
  readonly name: string;
  readonly members: () => readonly Pick<KnownMember, "name" | "podCidrs">[];
  readonly choice: Pick<TunnelChoice, "see" | "votes">;
}

/** A kubelet can write any text on its Node, so the votes are validated. @param counts selects Pod ranges */
export function readVotes(node: Node, counts: (range: string) => boolean): Votes | undefined {
  const text = node.metadata?.annotations?.[votesAnnotation];
  if (text === undefined) return undefined;
  try {
    const votes = Object.entries(votesSchema.parse(JSON.parse(text)));
    return Object.fromEntries(votes.filter(([range]) => counts(range)));
  } catch {
    return {};
  }
}

/** Other conditions report an API server that is away and a Node that is not registered. */
export async function whileAvailable(work: () => Promise<number>): Promise<number> {
  try {
    return await work();
  } catch (error) {
    if (isKind(error, "unavailable") || isKind(error, "timeout") || isKind(error, "not-found")) return retryMs;
    throw error;
  }
}
