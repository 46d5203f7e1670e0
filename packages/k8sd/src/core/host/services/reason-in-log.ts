import { reasonIn } from "@k8sd/lib/reason-in-log.ts";
import type { ServiceManager } from "./service-manager.ts";

/** Go programs print their usage or a stack after the reason. */
const searchedLines = 200;

/** The line of a service's log that most likely says why it does not run. */
export async function readReason(
  services: Pick<ServiceManager, "logs">,
  name: string,
  signal: AbortSignal,
): Promise<string | undefined> {
  return reasonIn(await services.logs(name, searchedLines, signal));
}
