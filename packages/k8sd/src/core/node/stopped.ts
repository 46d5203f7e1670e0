import { AppError } from "@k8sd/lib/app-error.ts";
import type { OperationKind } from "../operations/plan.ts";
import type { LocalNode } from "./record.ts";

/** The other operations need the node's services or would start them. */
const allowedWhileStopped: ReadonlySet<OperationKind> = new Set(["start", "stop", "leave"]);

/**
 * The remedy is part of the message, because callers quote it as the reason of their own errors.
 * @param purpose completes "cannot"
 */
export function refuseWhileStopped(node: Pick<LocalNode, "stopped"> | undefined, purpose: string): void {
  if (node?.stopped !== true) return;
  throw new AppError("conflict", `cannot ${purpose}: this node is stopped until you run 'k8s start'`);
}

export function admitOperation(node: Pick<LocalNode, "stopped"> | undefined, kind: OperationKind): void {
  if (!allowedWhileStopped.has(kind)) refuseWhileStopped(node, `start ${kind}`);
}
