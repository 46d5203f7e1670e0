import type { KubeObject } from "../../../core/kube/resources.ts";
import { isCustom, kindOf, type ObjectType } from "./object-id.ts";

type Count = "observedGeneration" | "replicas" | "updatedReplicas" | "availableReplicas" | DaemonCount;
type DaemonCount = "desiredNumberScheduled" | "updatedNumberScheduled" | "numberAvailable";

/** The fields of all kinds that have a health. */
export interface Judged extends KubeObject {
  readonly spec?: {
    readonly replicas?: number;
    readonly paused?: boolean;
    readonly suspend?: boolean;
    readonly selector?: { readonly matchLabels?: Readonly<Record<string, string>> };
    readonly updateStrategy?: { readonly type?: string; readonly rollingUpdate?: { readonly partition?: number } };
  };
  readonly status?: Readonly<Partial<Record<Count, number>>> & {
    readonly phase?: string;
    readonly conditions?: readonly { type: string; status: string; reason?: string; message?: string }[];
  };
}

type Judge = (object: Judged) => string | undefined;

function conditionOf({ status }: Judged, name: string) {
  return Array.isArray(status?.conditions) ? status.conditions.find((each) => each?.type === name) : undefined;
}

/** Fails while the condition is there and not true. */
const unless =
  (name: string): Judge =>
  (object) => {
    const found = conditionOf(object, name);
    if (found === undefined || found.status === "True") return undefined;
    return found.message || found.reason || `it is not ${name}`;
  };

function rollout(object: Judged, counts: { wanted: number; updated: number; available: number; all: number }) {
  const { metadata, spec, status } = object;
  const { wanted, updated, available, all } = counts;
  if ((status?.observedGeneration ?? 0) < (metadata?.generation ?? 0)) return "its rollout has not begun";
  const refused = conditionOf(object, "ReplicaFailure");
  if (refused?.status === "True") return refused.message ?? "its Pods cannot be created";
  if (available < wanted) return `${available} of ${wanted} Pods are available`;
  const { type, rollingUpdate } = spec?.updateStrategy ?? {};
  const isHeld = spec?.paused === true || type === "OnDelete" || (rollingUpdate?.partition ?? 0) > 0;
  return !isHeld && (updated < wanted || all > updated) ? "Pods of the previous version still run" : undefined;
}

const replicated: Judge = (object) => {
  const { replicas: all = 0, updatedReplicas: updated = 0, availableReplicas: available = 0 } = object.status ?? {};
  return rollout(object, { wanted: object.spec?.replicas ?? 1, updated, available, all });
};

const judges: Readonly<Record<string, Judge>> = {
  "Deployment.apps": replicated,
  "StatefulSet.apps": replicated,
  "DaemonSet.apps": (object) => {
    const {
      desiredNumberScheduled = 0,
      updatedNumberScheduled: updated = 0,
      numberAvailable = 0,
    } = object.status ?? {};
    return rollout(object, { wanted: desiredNumberScheduled, updated, available: numberAvailable, all: updated });
  },
  "Job.batch": (object) => {
    const failed = conditionOf(object, "Failed");
    if (failed?.status === "True") return `it failed: ${failed.message ?? failed.reason}`;
    return conditionOf(object, "Complete")?.status === "True" || object.spec?.suspend
      ? undefined
      : "it has not finished";
  },
  Pod: (object) =>
    object.status?.phase === "Succeeded" || conditionOf(object, "Ready")?.status === "True"
      ? undefined
      : `it is ${object.status?.phase ?? "Pending"} and not ready`,
  "APIService.apiregistration.k8s.io": unless("Available"),
};

/** @returns undefined for a kind that has no health, such as a ConfigMap */
export function judgeOf(type: ObjectType): Judge | undefined {
  return judges[kindOf(type)] ?? (isCustom(type) ? unless("Ready") : undefined);
}
