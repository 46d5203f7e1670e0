import type { NodeSpec } from "./component.ts";

/** Of kube-controller-manager and kube-scheduler. Each renewal of their leases is a write to the disk, every two seconds. */
export function electionArguments({ skipsElections }: NodeSpec): Readonly<Record<string, string | undefined>> {
  return {
    "--leader-elect": skipsElections ? "false" : undefined,
    "--leader-elect-lease-duration": "30s",
    "--leader-elect-renew-deadline": "15s",
  };
}
