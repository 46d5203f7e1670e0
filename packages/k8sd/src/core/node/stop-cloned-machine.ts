import { errorText } from "@k8sd/lib/app-error.ts";
import { removeKeepalived } from "../components/keepalived.ts";
import type { NodeContext, Original } from "./context.ts";
import { serviceStages } from "./record.ts";

const copyCondition = "Copy";

/** Stops the services of a copied machine, so that the original stays undisturbed, and tells the ways out. */
export async function stopCopy(
  { name, address }: Original,
  { host, member, notices, log }: Pick<NodeContext, "host" | "member" | "notices" | "log">,
  signal: AbortSignal,
): Promise<void> {
  const message = `this machine is a copy of ${name}, which runs at ${address}, so it takes no part in the cluster. To make it a node of its own, run 'k8s leave' here. To replace ${name} with it, switch ${name} off and restart k8sd here`;
  log.warn(message);
  notices.set(copyCondition, { reason: "OriginalAnswers", message });
  for (const service of serviceStages(member().node).flat().toReversed()) {
    await host.services.stop(service, signal).catch((error: unknown) => {
      log.error({ service, error: errorText(error) }, "Cannot stop a service of the copy");
    });
  }
  await removeKeepalived(host, signal).catch((error: unknown) => {
    log.error({ error: errorText(error) }, "Cannot stop keepalived on the copy");
  });
}
