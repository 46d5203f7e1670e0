import { isCustom, isFoundation, type ObjectType } from "./object-id.ts";

/** The stages in which objects are applied. Charts come before the last, because they may bring its CRDs. */
export const stages = ["foundation", "built-in", "custom"] as const;
export type Stage = (typeof stages)[number];

export const stageOf = (type: ObjectType): Stage =>
  isFoundation(type) ? "foundation" : isCustom(type) ? "custom" : "built-in";

const workloads = /^(Pod|ReplicaSet|ReplicationController|Deployment|StatefulSet|DaemonSet|Job|CronJob)$/;
/** They can block other objects until their workloads run. */
const interceptors = /^(APIService|(Mutating|Validating)(WebhookConfiguration|AdmissionPolicyBinding))$/;

function rankOf(type: ObjectType): number {
  const { kind } = type;
  const inStage = interceptors.test(kind) ? 3 : workloads.test(kind) ? 2 : kind.endsWith("Binding") ? 1 : 0;
  return stages.indexOf(stageOf(type)) * 4 + inStage;
}

/** Sorts objects after those that they need. Deletion uses the reverse. */
export const byApplyOrder = (a: ObjectType, b: ObjectType): number => rankOf(a) - rankOf(b);
