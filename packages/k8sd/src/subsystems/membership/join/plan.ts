import { listenAddressOf } from "../../../core/ledger/member-addresses.ts";
import { datastoreService, type LocalNode, serviceStages } from "../../../core/node/record.ts";
import { operationType, type Plan } from "../../../core/operations/plan.ts";
import type { BootstrapSecret, BootstrapStep } from "../bootstrap/plan.ts";

export interface JoinInput extends LocalNode {
  readonly via: NonNullable<LocalNode["via"]>;
  /** Milliseconds by which the cluster's clock is ahead of this node's. */
  readonly skewMs: number;
}

export type JoinStep =
  | Exclude<BootstrapStep, { readonly kind: "record-cluster" | "commit-node" }>
  | { readonly kind: "announce"; readonly title: string; readonly args: null }
  | { readonly kind: "create-wireguard"; readonly title: string; readonly args: null }
  | { readonly kind: "join-datastore"; readonly title: string; readonly args: { readonly service: string } }
  | { readonly kind: "admit"; readonly title: string; readonly args: null };

export interface JoinSecret extends BootstrapSecret {
  /** Base64. Only for control planes. */
  readonly sealKey?: string;
}

export const joinOperation = operationType<JoinStep, JoinInput, JoinSecret>("join");

/**
 * Joins an existing cluster. The reservation comes first, because the plan depends on the cluster's answer. Undoing the
 * first step releases it, after everything else is removed.
 *
 * The last step is the point of no return for both sides: first the cluster makes the node a member, then one
 * transaction here does. After a crash between the two, the cluster is asked again.
 */
export function planJoin(
  input: JoinInput,
  requestId: string,
  notes: readonly string[] = [],
): Plan<JoinStep, JoinInput, JoinSecret> {
  const { spec } = input;
  const stages = serviceStages(input);
  const services = stages.flat();
  const store = datastoreService(spec);
  // k8s-datastore over a shared database starts like any other service.
  const joinsStore = spec.role === "control-plane" && store !== undefined && spec.datastore.engine !== "postgres";
  const bringUp = (stage: readonly string[]): JoinStep[] => [
    { kind: "start-services", title: `Start ${stage.join(", ")}`, args: { services: stage } },
    { kind: "await-services", title: `Wait for ${stage.join(", ")}`, args: { services: stage } },
  ];
  const later = joinsStore ? stages.slice(1) : stages;
  const steps: JoinStep[] = [
    { kind: "announce", title: "Confirm the reservation", args: null },
    // The check of the ports needs the node's address.
    ...(spec.behindNat ? [{ kind: "create-wireguard", title: "Set up WireGuard", args: null } as const] : []),
    { kind: "check-host", title: "Check the host", args: { services, notes } },
    { kind: "create-directories", title: "Create directories", args: { services } },
    ...(!input.nodeConfig.disableSystemTuning
      ? [{ kind: "tune-system", title: "Tune the system", args: null } as const]
      : []),
    { kind: "write-certificates", title: "Write certificates and kubeconfigs", args: null },
    { kind: "install-services", title: "Install services", args: { services } },
    ...(joinsStore
      ? [
          { kind: "join-datastore", title: "Join the datastore", args: { service: store } } as const,
          { kind: "await-services", title: `Wait for ${store}`, args: { services: [store] } } as const,
        ]
      : []),
    ...later.flatMap(bringUp),
    ...(input.kubernetes ? [{ kind: "import-images", title: "Import images", args: null } as const] : []),
    { kind: "open-listener", title: "Open the cluster listener", args: { address: listenAddressOf(spec) } },
    { kind: "admit", title: "Become a member", args: null },
  ];
  return {
    operation: joinOperation,
    requestId,
    input,
    steps,
    commit: steps.length - 1,
    commitsElsewhere: true,
    result: {},
  };
}
