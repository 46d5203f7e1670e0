import { accessId } from "../../../core/node/datastore-access.ts";
import type { LocalNode } from "../../../core/node/record.ts";
import type { ServiceChange } from "../../../core/node/service-changes.ts";
import { type Bare, operationType, type Plan, type Step } from "../../../core/operations/plan.ts";

export interface UpdateInput {
  readonly before: LocalNode;
  readonly after: LocalNode;
}

export interface ChangeServiceStep extends Step {
  readonly kind: "change-service";
  readonly args: ServiceChange & Step["args"];
}

export type UpdateStep =
  | ChangeServiceStep
  | Bare<"write-access">
  | Bare<"commit-node">
  | Bare<"seal-access">
  | Bare<"resume-member">;

export const updateOperation = operationType<UpdateStep, UpdateInput>("update");

const verbs: Readonly<Record<ServiceChange["action"], string>> = {
  start: "Start",
  update: "Change the settings of",
  reload: "Reload the settings of",
  restart: "Restart",
  stop: "Stop",
};

/** Brings the services of a node to what its configuration says; all of them or none. */
export function planUpdate(
  input: UpdateInput,
  changes: readonly ServiceChange[],
  requestId: string,
): Plan<UpdateStep, UpdateInput, undefined> {
  const services = changes.map((change): UpdateStep => {
    const { service, action, files } = change;
    return { kind: "change-service", title: `${verbs[action]} ${service}`, args: { service, action, files } };
  });
  const isNewAccess = accessId(input.before.spec) !== accessId(input.after.spec);
  const write: UpdateStep = { kind: "write-access", title: "Write the certificates of the datastore", args: null };
  const seal: UpdateStep = { kind: "seal-access", title: "Save the certificates for nodes that join", args: null };
  const changing = isNewAccess ? [write, ...services] : services;
  return {
    operation: updateOperation,
    requestId,
    input,
    steps: [
      ...changing,
      { kind: "commit-node", title: "Keep the new configuration", args: null },
      ...(isNewAccess ? [seal] : []),
      { kind: "resume-member", title: "Take it up in k8sd", args: null },
    ],
    commit: changing.length,
    result: null,
  };
}
