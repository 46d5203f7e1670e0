import { k8s } from "../expect-node.ts";
import { findLost, startApiClient } from "../scenarios/upgrade/api-client.ts";
import { createUpgradableCluster } from "../scenarios/upgrade/upgradable-cluster.ts";
import { type Figure, figure } from "./result.ts";

/** From its documentation, on other machines; see docs/benchmarks.md. */
const openShiftSeconds = 660;

/** Upgrades three control planes to the next minor version of Kubernetes, while a client writes through any of them. */
export async function benchUpgrade(): Promise<readonly Figure[]> {
  await using cluster = await createUpgradableCluster([]);
  const { founder, controlPlanes } = cluster;
  const client = await startApiClient(founder, controlPlanes);
  const began = performance.now();
  const { exitCode, stderr } = await k8s(founder, ["upgrade", "apply", "--no-snapshot"], { timeoutMs: 1_800_000 });
  if (exitCode !== 0) throw new Error(stderr);
  const seconds = (performance.now() - began) / 1_000;
  const observed = await client.stop();
  const lost = await findLost(founder, observed);
  return [
    figure("time for each node, with its drain and its gate", seconds / controlPlanes.length, "s"),
    figure("time for all three, beside OpenShift's API servers", seconds, "s", { reference: openShiftSeconds }),
    figure("longest time between two writes", observed.longestGapMs / 1_000, "s"),
    figure("accepted writes", observed.written.length, ""),
    figure("lost writes", lost.length, "", { goal: { is: "at most", value: 0 } }),
    figure("least of three replicas", observed.leastAvailable ?? 0, "", { goal: { is: "at least", value: 2 } }),
  ];
}
