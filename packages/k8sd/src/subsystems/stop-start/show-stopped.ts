import type { NodeContext } from "../../core/node/context.ts";

/** Shows in the status whether this node is stopped. */
export function showStopped({ identity, notices }: Pick<NodeContext, "identity" | "notices">): void {
  const notice = { reason: "Stopped", message: "this node was stopped with 'k8s stop'. To start it, run 'k8s start'" };
  notices.set("NodeStarted", identity.read()?.node.stopped === true ? notice : undefined);
}
