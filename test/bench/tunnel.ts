import { becomesReady, bootstrap } from "../expect-node.ts";
import { connectNetworks } from "../hosts/network.ts";
import { createNode, createNodeNetwork } from "../node.ts";
import { joins, joinToken } from "../scenarios/membership/join/nodes.ts";
import { startPod } from "../scenarios/membership/join/pods.ts";
import { stage } from "../stage.ts";
import { binds, compared, load, measureBridge, podOn, serve } from "./pod-traffic.ts";
import type { Figure } from "./result.ts";

/** Measures only the tunnel of `features`, on two nodes without features. */
export async function benchTunnel(): Promise<readonly Figure[]> {
  const staged = await stage({ kubernetes: true });
  await using near = await createNodeNetwork(staged, { name: "near" });
  await using far = await createNodeNetwork(staged, { name: "far", ipv4Subnet: "10.78.0.0/24" });
  await connectNetworks(near, far);
  await using host = await createNode({ staged, binds, network: near, name: "n1" });
  await using worker = await createNode({ staged, binds, network: far, name: "w1" });
  await bootstrap(host, "cluster-config: { network: { enabled: true }, metrics-server: { enabled: false } }");
  await joins(worker, "w1", await joinToken(host, "--worker"));
  await startPod(host, "client", "n1", "sleep", "36000");
  await startPod(host, "server", "w1", "sleep", "36000");
  await becomesReady(worker);
  const [client, server] = [await podOn(host, "client", host), await podOn(worker, "server", host)];
  const plain = await measureBridge(host);
  using _server = await serve(server, client);
  return compared("Pod to Pod of another node, tunnel", await load(client, "tcp", server.address), plain);
}
