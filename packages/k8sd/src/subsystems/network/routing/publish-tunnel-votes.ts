import { isDeepStrictEqual } from "node:util";
import type { KubeClient } from "../../../core/kube/kube-client.ts";
import { nodes } from "../../../core/kube/resources.ts";
import type { Controller } from "../../../core/operations/controller.ts";
import { type VotesDeps, votesAnnotation, whileAvailable } from "./tunnel-votes.ts";

/** A change of `network.routing` can end votes. */
const publishMs = 10_000;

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
