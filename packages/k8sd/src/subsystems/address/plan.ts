import type { LocalNode } from "../../core/node/record.ts";
import { type Bare, type Json, operationType, type Plan } from "../../core/operations/plan.ts";

export interface AddressInput {
  readonly nodeId: string;
  readonly clusterId: string;
  readonly before: LocalNode;
  readonly after: LocalNode;
}

export type AddressStep =
  | Bare<"renew-certificates">
  | Bare<"move-peer">
  | Bare<"restart-services">
  | Bare<"move-listener">
  | Bare<"tell-cluster">
  | Bare<"commit-node">;

export const setAddressOperation = operationType<AddressStep, AddressInput>("set-address");

/** Changes the address of a node. Pods and services that do not use the address continue. */
export function planSetAddress(
  input: AddressInput,
  result: Json,
  requestId: string,
): Plan<AddressStep, AddressInput, undefined> {
  const { role, datastore } = input.after.spec;
  const controlPlane = role === "control-plane";
  const steps: AddressStep[] = [
    { kind: "renew-certificates", title: "Renew the certificates with the address", args: null },
    ...(controlPlane && datastore.engine === "etcd"
      ? [{ kind: "move-peer", title: "Inform etcd's other members", args: null } as const]
      : []),
    { kind: "restart-services", title: "Restart the services that use the address", args: null },
    { kind: "move-listener", title: "Move the cluster listener", args: null },
    ...(controlPlane ? [{ kind: "tell-cluster", title: "Inform the cluster", args: null } as const] : []),
    { kind: "commit-node", title: "Save the new address", args: null },
  ];
  return {
    operation: setAddressOperation,
    requestId,
    input,
    steps,
    commit: steps.length - 1,
    result,
  };
}
