import { errorText } from "@k8sd/lib/app-error.ts";
import type { Logger } from "pino";
import type { KubeClient } from "../../core/kube/kube-client.ts";
import type { KubeObject, Node } from "../../core/kube/resources.ts";
import { warnAbout } from "../../core/kube/warn.ts";
import type { Audit } from "../../core/node-db/audit.ts";
import { systemActor } from "../../core/node-db/record-audit.ts";
import type { Step } from "./plan.ts";

/** The reason of the Event, and what was done. */
const decisions: Readonly<Record<Step["kind"] | "release-node", readonly [reason: string, done: string]>> = {
  "mark-node": ["NodeDead", "Marked the node as unreachable"],
  "withdraw-pods": ["PodsWithdrawn", "Took Pods out of their Services"],
  "replace-pods": ["PodsReplaced", "Deleted Pods without state, so that they start elsewhere"],
  "begin-fencing": ["FencingBegun", "Began to wait until the node has stopped its Pods"],
  "taint-node": ["NodeFenced", "Tainted the node as out of service, because its watchdog's deadline has passed"],
  "delete-pods": ["PodsDeleted", "Deleted the stopped Pods of the fenced node"],
  "release-node": ["NodeReleased", "Removed the taint out-of-service"],
};

export interface Decided {
  readonly kind: keyof typeof decisions;
  readonly node: Node;
  readonly pods: readonly KubeObject[];
  /** A sentence without its period. */
  readonly evidence: string;
}

export interface RecordDeps {
  readonly audit: Pick<Audit, "record">;
  readonly log: Logger;
  readonly now: () => number;
}

/** Records a step that took effect, in the audit log of this control plane and as an Event of the Node. Never rejects. */
export async function recordDecision(
  { kind, node: { metadata }, pods, evidence }: Decided,
  kube: KubeClient,
  { audit, log, now }: RecordDeps,
  signal: AbortSignal,
): Promise<void> {
  const [reason, done] = decisions[kind];
  const names = pods.map((pod) => `${pod.metadata?.namespace}/${pod.metadata?.name}`).join(", ");
  const details = { node: metadata?.name ?? "", evidence, ...(names !== "" && { pods: names }) };
  log.warn(details, done);
  try {
    const { actor, source } = systemActor;
    audit.record({ action: `failover.${kind}`, actor, outcome: "ok", details: { ...details, source } });
    const message = `${evidence}. ${done}${names === "" ? "" : `: ${names}`}`;
    await warnAbout({ apiVersion: "v1", kind: "Node", metadata }, { reason, message }, kube, { now: now(), signal });
  } catch (error) {
    log.warn({ error: errorText(error) }, "Cannot record a decision");
  }
}
