import { createLedger } from "../../core/ledger/ledger.ts";
import type { NodeContext } from "../../core/node/context.ts";
import type { LocalNode } from "../../core/node/record.ts";
import { changeNode } from "../../core/node/spec.ts";

/**
 * Reads the names of the API servers. This node's own copy of the cluster's configuration may not have changes of the last second.
 * @returns the node with these names, or unchanged while the datastore does not answer
 */
export async function withLatestNames(
  node: LocalNode,
  { connections }: Pick<NodeContext, "connections">,
  signal: AbortSignal,
): Promise<LocalNode> {
  const read = async () => createLedger(await connections().datastore()).config(signal);
  // A control plane can refresh its certificates without a quorum.
  const config = await read().catch(() => undefined);
  signal.throwIfAborted();
  if (config === undefined) return node;
  return changeNode(node, {
    config: { ...node.config, apiserver: { ...node.config.apiserver, ...config.apiserver } },
  });
}
