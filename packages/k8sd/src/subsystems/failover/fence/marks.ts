import type { Node } from "../../../core/kube/resources.ts";

/** The node's promise: its Pods stop when it cannot read its Node without the other two marks. Its guard writes it. */
export const watchdogAnnotation = "k8sd.io/watchdog";
/** The cluster's notice that it begins to wait for that promise, with an ID. A guard that can still write removes it. */
export const fencingAnnotation = "k8sd.io/fencing";
/** Tells Kubernetes that the node's Pods have stopped. The value distinguishes it from an administrator's taint. */
export const outOfService = { key: "node.kubernetes.io/out-of-service", value: "k8sd", effect: "NoExecute" } as const;
/** Comes and goes with the taint, by which Nodes cannot be selected. */
export const fencedLabel = "k8sd.io/fenced";

export const hasWatchdog = ({ metadata }: Node): boolean => metadata?.annotations?.[watchdogAnnotation] !== undefined;

export const fencingId = ({ metadata }: Node): string | undefined => metadata?.annotations?.[fencingAnnotation];

export const isOutOfService = ({ spec }: Node): boolean =>
  (spec?.taints ?? []).some(({ key }) => key === outOfService.key);

export const isFencedByUs = ({ spec }: Node): boolean =>
  (spec?.taints ?? []).some(({ key, value }) => key === outOfService.key && value === outOfService.value);
