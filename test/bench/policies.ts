import { join } from "node:path";
import { becomesReady, bootstrap } from "../expect-node.ts";
import { createNode } from "../node.ts";
import { stage } from "../stage.ts";
import { type Figure, figure } from "./result.ts";

const atMost = (value: number) => ({ goal: { is: "at most", value } }) as const;

/** Measures what NetworkPolicies cost one node of a large, changing cluster. */
export async function benchPolicies(): Promise<readonly Figure[]> {
  await using host = await createNode({
    staged: await stage({ kubernetes: true }),
    binds: [{ from: join(import.meta.dirname, "..", ".."), to: "/opt/k8sd", readOnly: true }],
  });
  await bootstrap(host, "cluster-config: { network: { enabled: true }, metrics-server: { enabled: false } }");
  await becomesReady(host);
  const node = ["/snap/k8s/current/bin/node", "-C", "source"];
  const load = await host.tryRun([...node, "/opt/k8sd/test/bench/policies-load.ts"], { timeoutMs: 1_200_000 });
  if (load.exitCode !== 0) throw new Error(load.stderr);
  const result = JSON.parse(load.stdout) as Record<"own" | "children" | "memory" | "effect" | "beside", number>;
  return [
    figure("CPU of k8sd, share of a core", result.own, "%"),
    figure("CPU of k8sd and its children", result.own + result.children, "%", atMost(8)),
    figure("anonymous memory of k8sd", result.memory, "MiB", atMost(110)),
    figure("a new policy takes effect, median", result.effect, "ms", atMost(500)),
    figure("the same after another namespace's oversized policy", result.beside, "ms", atMost(500)),
  ];
}
