import type { Node } from "../../../core/kube/resources.ts";
import { fencingId, hasWatchdog, isOutOfService } from "./marks.ts";

/** The watchdog resets the machine this long after the last keep-alive. The guard has this time to stop the Pods. */
export const watchdogMs = 12_000;
/** From the start of the last renewal. The Pods outlast an election or a restart of kube-apiserver. */
const permitMs = 35_000;
/** For clocks that run at different rates, and the reset itself. */
const marginMs = 4_000;

/**
 * After this time without a renewal, the node's Pods have stopped. The watchdog's timeout counts three times: the guard may be
 * paused between reading its clock and sending a keep-alive, and the kernel adds a keep-alive when the guard crashes.
 */
export const fencedAfterMs = permitMs + 3 * watchdogMs + marginMs;

/**
 * Without a valid permit, the guard sends a keep-alive only when all Pods have stopped.
 * @param ageMs since the start of the last renewal; infinite without one
 */
export const isPermitValid = (ageMs: number): boolean => ageMs < permitMs;

/**
 * What a consistent read of its own Node means for a guard. `contested` renews the permit only when the guard removes the
 * cluster's notice from this version of the Node.
 * @param node undefined when it does not exist, so that nobody can fence it
 */
export function renewalBy(node: Node | undefined): "renewed" | "contested" | "revoked" {
  if (node === undefined) return "renewed";
  if (isOutOfService(node)) return "revoked";
  return hasWatchdog(node) && fencingId(node) !== undefined ? "contested" : "renewed";
}
