import type { LocalNode } from "../../core/node/record.ts";
import { type Bare, operationType, type Plan } from "../../core/operations/plan.ts";

export type StopStep =
  | Bare<"mark-stopped">
  | Bare<"stop-kubelet">
  | Bare<"inform-cluster">
  | Bare<"stop-pods">
  | Bare<"stop-services">;
export type StartStep = Bare<"mark-started"> | Bare<"start-services">;

export const stopOperation = operationType<StopStep, object>("stop");
export const startOperation = operationType<StartStep, object>("start");

/** The node is marked first, so that nothing starts its services again. The API server and the network outlive the Pods. */
export function planStop(
  { kubernetes, stopped }: Pick<LocalNode, "kubernetes" | "stopped">,
  requestId: string,
): Plan<StopStep, object, undefined> {
  const podSteps: readonly StopStep[] = [
    { kind: "stop-kubelet", title: "Stop kubelet", args: null },
    ...(stopped ? [] : [{ kind: "inform-cluster", title: "Inform the cluster", args: null } as const]),
    { kind: "stop-pods", title: "Stop the Pods", args: null },
  ];
  const steps: readonly StopStep[] = [
    { kind: "mark-stopped", title: "Mark the node as stopped", args: null },
    ...(kubernetes ? podSteps : []),
    { kind: "stop-services", title: "Stop the services", args: null },
  ];
  return { operation: stopOperation, requestId, input: {}, steps, commit: 0, result: { warnings: [] } };
}

export function planStart(requestId: string): Plan<StartStep, object, undefined> {
  const steps: readonly StartStep[] = [
    { kind: "mark-started", title: "Mark the node as started", args: null },
    { kind: "start-services", title: "Start the services", args: null },
  ];
  return { operation: startOperation, requestId, input: {}, steps, commit: 0, result: { warnings: [] } };
}
