import { randomUUID } from "node:crypto";
import { AppError } from "@k8sd/lib/app-error.ts";
import { orAborted } from "@k8sd/lib/wait.ts";
import type { Core } from "../../../core/core.ts";
import { planErase } from "./plan.ts";

/** Gigabytes take minutes. */
const eraseMs = 15 * 60_000;

/** Starts the operation that removes plain text from this node's datastore, and waits for it. */
export function createErase({ self, members, isAlive, runner }: Pick<Core, "self" | "members" | "isAlive" | "runner">) {
  return async (signal: AbortSignal): Promise<void> => {
    const { nodeId, spec } = self();
    const plan = planErase(spec.datastore.engine, randomUUID());
    if (plan.steps.length === 0) return;
    const silent = members().find(
      ({ id, role, state }) => id !== nodeId && role === "control-plane" && state === "active" && !isAlive(id),
    );
    // An etcd member does not respond during its defragmentation, and the quorum may depend on it.
    if (silent !== undefined) {
      throw new AppError("unavailable", `cannot defragment the datastore: ${silent.name} does not respond`);
    }
    await orAborted(runner.start(plan, { timeoutMs: eraseMs }).result, signal);
  };
}
