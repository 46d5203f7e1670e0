import { followObjects } from "../../../core/kube/follow-objects.ts";
import type { KubeClient } from "../../../core/kube/kube-client.ts";
import { type Node, nodes } from "../../../core/kube/resources.ts";
import type { Controller } from "../../../core/operations/controller.ts";
import { probeAnnotation } from "../probe/pod-probe.ts";
import { readVotes, retryMs, type VotesDeps, whileAvailable } from "./tunnel-votes.ts";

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
