import { becomesReady, bootstrap } from "../../expect-node.ts";
import { createNodeNetwork } from "../../node.ts";
import { stagedForTests } from "../../stage.ts";
import { joins, joinToken } from "../membership/join/nodes.ts";
import { createReleaseHost } from "./release-host.ts";

/** Creates the control plane n1 and the worker w1 with the release 0.1.0, without Kubernetes. */
export async function createAgentPair() {
  await using stack = new AsyncDisposableStack();
  const staged = await stagedForTests();
  const network = stack.use(await createNodeNetwork(staged));
  const create = async (name: string) =>
    stack.use(await createReleaseHost({ name, staged, network, version: "0.1.0", flags: ["--agent-only"] }));
  const [n1, w1] = await Promise.all([create("n1"), create("w1")]);
  await bootstrap(n1);
  await joins(w1, "w1", await joinToken(n1, "w1", "--worker"));
  for (const host of [n1, w1]) await becomesReady(host);
  return Object.assign(stack.move(), { staged, n1, w1 });
}
