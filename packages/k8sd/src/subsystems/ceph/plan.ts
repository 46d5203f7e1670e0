import type { ConnectCephRequest, ConnectCephResponse } from "@k8sd/api-types";
import { type Bare, operationType, type Plan } from "../../core/operations/plan.ts";

export type ConnectCephInput = Omit<ConnectCephRequest, "key" | "check" | "timeout">;

export interface CephSecret {
  readonly key: string;
}

export type ConnectCephStep =
  | Bare<"find-monitors">
  | Bare<"find-places">
  | Bare<"find-drivers">
  | Bare<"apply-objects">;

/** The operation's result, to which each step adds what it has found. */
export type Findings = ConnectCephResponse & {
  readonly monitors?: readonly string[];
  /** Absent without a check. */
  readonly places?: { readonly rbdPool?: string; readonly fsName?: string };
};

export const connectCephOperation = operationType<ConnectCephStep, ConnectCephInput, CephSecret>("connect-ceph");

/**
 * The last step is the point of no return, because Kubernetes may refuse an object for good and later steps are retried without
 * an end. After a crash, it runs again.
 */
export function planConnectCeph(
  input: ConnectCephInput,
  { check, requestId }: { readonly check: boolean; readonly requestId: string },
): Plan<ConnectCephStep, ConnectCephInput, CephSecret> {
  const checks: readonly ConnectCephStep[] = [
    { kind: "find-monitors", title: "Contact the Ceph monitors", args: null },
    { kind: "find-places", title: "Check the key, the pool and the file system", args: null },
  ];
  const steps: readonly ConnectCephStep[] = [
    ...(check ? checks : []),
    { kind: "find-drivers", title: "Look for the CSI drivers", args: null },
    { kind: "apply-objects", title: "Create the StorageClasses and the drivers' settings", args: null },
  ];
  return {
    operation: connectCephOperation,
    requestId,
    input,
    steps,
    commit: steps.length - 1,
    commitsElsewhere: true,
    result: { warnings: [] },
  };
}
