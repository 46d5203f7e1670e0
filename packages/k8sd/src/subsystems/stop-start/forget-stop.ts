import type { Core } from "../../core/core.ts";
import { serviceStages } from "../../core/node/record.ts";

/** Takes a stopped node for started when all of its services run, as after a rollback to a release without `k8s stop`. */
export async function forgetStopIfRunning(
  { host, identity, isBusy, now }: Pick<Core, "host" | "identity" | "isBusy" | "now">,
  signal: AbortSignal,
): Promise<void> {
  const self = identity.read();
  if (self?.node.stopped !== true || isBusy()) return;
  const statuses = await host.services.statuses(serviceStages(self.node).flat(), signal);
  if (statuses.length === 0 || statuses.some(({ state }) => state !== "running" && state !== "starting")) return;
  identity.commit({ ...self, node: { ...self.node, stopped: undefined } }, now());
}
