import type { NodeContext } from "../../core/node/context.ts";

/** Shows in the status whether this node is stopped. */
export function showStopped({ identity, notices }: Pick<NodeContext, "identity" | "notices">): void {
  const message = "this node was stopped with 'k8s stop'. To start it, run 'k8s start'";
  const notice = { reason: "Stopped", message, rootCause: true } as const;
  notices.set("NodeStarted", identity.read()?.node.stopped === true ? notice : undefined);
}
