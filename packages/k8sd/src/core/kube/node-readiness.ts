import { excerpt } from "@k8sd/lib/excerpt.ts";
import type { Node } from "./resources.ts";

export interface Readiness {
  readonly ok: boolean;
  readonly reason: string;
  readonly message: string;
}

/** Marks the Node of a member from `k8s stop` until it runs again. */
export const stoppedAnnotation = "k8sd.io/stopped";

export const isStopped = ({ metadata }: Node): boolean => metadata?.annotations?.[stoppedAnnotation] !== undefined;

/** What kubelet, or the cluster in its place, says about the Node. */
export function nodeReadiness(name: string, { status }: Node): Readiness {
  const ready = status?.conditions?.find((condition) => condition.type === "Ready");
  if (ready?.status === "True") return { ok: true, reason: "KubeletReady", message: `node ${name} is Ready` };
  return {
    ok: false,
    reason: excerpt(ready?.reason ?? "NotRegistered"),
    message: `node ${name} is not Ready: ${excerpt(ready?.message ?? "its kubelet has not reported yet")}`,
  };
}

/** The same for this machine's Node, which after a quick restart still has the status from before it. */
export function ownReadiness(name: string, node: Node, bootId: string): Readiness {
  const readiness = nodeReadiness(name, node);
  const reportedIn = node.status?.nodeInfo?.bootID;
  if (!readiness.ok || !reportedIn || reportedIn === bootId) return readiness;
  const message = `node ${name} is not Ready: its kubelet has not reported since the machine started`;
  return { ok: false, reason: "EarlierBoot", message };
}
