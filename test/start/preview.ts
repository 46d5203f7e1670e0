import { availableParallelism } from "node:os";
import { setTimeout } from "node:timers/promises";
import { createNode } from "../node.ts";
import { stage } from "../stage.ts";

/** Longer than the work takes when the programs of Kubernetes are in the cache. */
const warmMs = 10_000;
/** Processor time for building all programs where their releases cannot be downloaded. */
const buildMinutes = 40;

/** Waits for the programs of Kubernetes. When they are made for the first time, a node without them shows k8sd meanwhile. */
export async function whileBuilding<T>(programs: Promise<T>): Promise<T> {
  const ended = programs.then(
    () => true,
    () => true,
  );
  if (await Promise.race([ended, setTimeout(warmMs, false, { ref: false })])) return programs;
  try {
    await using host = await createNode({
      name: "k8s-preview",
      staged: await stage({ kubernetes: false }),
      flags: ["--agent-only"],
    });
    await host.run("k8s", "bootstrap", "--address", host.address);
    const { stdout } = await host.run("k8s", "status");
    const minutes = Math.ceil(buildMinutes / availableParallelism());
    console.error(`
${stdout.trimEnd()}

This node runs k8sd without Kubernetes until the programs of Kubernetes are here. Building them takes about ${minutes} minutes, and a
download less. Meanwhile, you can use it as root:
  ${host.enter} k8s status
`);
    await ended;
  } catch (error) {
    console.error(
      "   no node without Kubernetes can be shown meanwhile:",
      error instanceof Error ? error.message : error,
    );
  }
  return programs;
}
