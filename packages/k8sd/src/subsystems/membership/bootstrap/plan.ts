import { listenAddressOf } from "../../../core/ledger/member-addresses.ts";
import { datastoreService, type LocalNode, serviceStages } from "../../../core/node/record.ts";
import { operationType, type Plan } from "../../../core/operations/plan.ts";
import type { SuppliedPki } from "../../../core/pki/supplied.ts";

export type BootstrapStep =
  | {
      readonly kind: "check-host";
      readonly title: string;
      readonly args: {
        readonly services: readonly string[];
        /** What the user should know of the choices that k8sd made. */
        readonly notes?: readonly string[];
      };
    }
  | {
      readonly kind: "create-directories";
      readonly title: string;
      readonly args: { readonly services: readonly string[] };
    }
  | { readonly kind: "tune-system"; readonly title: string; readonly args: null }
  | { readonly kind: "write-certificates"; readonly title: string; readonly args: null }
  | {
      readonly kind: "install-services";
      readonly title: string;
      readonly args: { readonly services: readonly string[] };
    }
  | { readonly kind: "start-services"; readonly title: string; readonly args: { readonly services: readonly string[] } }
  | { readonly kind: "await-services"; readonly title: string; readonly args: { readonly services: readonly string[] } }
  | { readonly kind: "import-images"; readonly title: string; readonly args: null }
  | { readonly kind: "record-cluster"; readonly title: string; readonly args: null }
  | { readonly kind: "open-listener"; readonly title: string; readonly args: { readonly address: string } }
  | { readonly kind: "commit-node"; readonly title: string; readonly args: null };

/** Certificates and keys that the user supplied. */
export interface BootstrapSecret {
  readonly pki: SuppliedPki;
}

export const bootstrapOperation = operationType<BootstrapStep, LocalNode, BootstrapSecret>("bootstrap");

/**
 * Creates the first node of a new cluster. Only the last step makes the node a member, in one transaction: after a
 * crash the node is either bootstrapped or clean after the next start.
 */
export function planBootstrap(
  input: LocalNode,
  requestId: string,
  notes: readonly string[] = [],
): Plan<BootstrapStep, LocalNode, BootstrapSecret> {
  const stages = serviceStages(input);
  const services = stages.flat();
  const [first = [], ...later] = stages;
  const ownDatastore = datastoreService(input.spec) !== undefined;
  const bringUp = (stage: readonly string[]): BootstrapStep[] => [
    { kind: "start-services", title: `Start ${stage.join(", ")}`, args: { services: stage } },
    { kind: "await-services", title: `Wait for ${stage.join(", ")}`, args: { services: stage } },
  ];
  const record: BootstrapStep = { kind: "record-cluster", title: "Record the cluster", args: null };
  const steps: BootstrapStep[] = [
    { kind: "check-host", title: "Check the host", args: { services, notes } },
    { kind: "create-directories", title: "Create directories", args: { services } },
    ...(!input.nodeConfig.disableSystemTuning
      ? [{ kind: "tune-system", title: "Tune the system", args: null } as const]
      : []),
    { kind: "write-certificates", title: "Write certificates and kubeconfigs", args: null },
    { kind: "install-services", title: "Install services", args: { services } },
    ...(ownDatastore ? [...bringUp(first), record, ...later.flatMap(bringUp)] : [record, ...stages.flatMap(bringUp)]),
    ...(input.kubernetes ? [{ kind: "import-images", title: "Import images", args: null } as const] : []),
    { kind: "open-listener", title: "Open the cluster listener", args: { address: listenAddressOf(input.spec) } },
    { kind: "commit-node", title: "Make the node a member", args: null },
  ];
  return {
    operation: bootstrapOperation,
    requestId,
    input,
    steps,
    commit: steps.length - 1,
    result: { name: input.spec.name, address: input.spec.k8sdAddress },
  };
}
