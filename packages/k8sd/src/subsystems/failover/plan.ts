import type { FailoverLevel } from "../../core/config/failover.ts";
import { isStopped } from "../../core/kube/node-readiness.ts";
import type { Node, Pod } from "../../core/kube/resources.ts";
import { fencingId, hasWatchdog, isFencedByUs, isOutOfService } from "./fence/marks.ts";
import { fencedAfterMs } from "./fence/permit.ts";
import { isReplaceable, leavesFencedNode } from "./movable-pods.ts";
import type { Verdict } from "./verdicts.ts";

/** Every write has the version that was read as its precondition, so all control planes may try the same step. */
export type Step =
  | { readonly kind: "mark-node" | "begin-fencing" | "taint-node" }
  | { readonly kind: "withdraw-pods" | "replace-pods" | "delete-pods"; readonly pods: readonly Pod[] };

/** What this control plane remembers of a dead node. Forgetting it only delays the steps. Times are of a monotonic clock. */
export interface Case {
  /** The start of the grace period. */
  readonly since: number;
  /** True once the Node was seen as unreachable. If kubelet corrects that, the machine is alive. */
  readonly wasMarked?: true;
  /** When this node first read the notice. No renewal can have begun since. */
  readonly fencing?: { readonly id: string; readonly seenAt: number };
}

export interface Facts {
  readonly level: Exclude<FailoverLevel, "off">;
  readonly verdict: Verdict;
  readonly node: Node;
  /** Read before the Node, so that its taint proves that they have stopped. */
  readonly pods: readonly Pod[];
  /** After both were read. */
  readonly now: number;
}

export interface Decision {
  /** `spared`: the node was stopped on purpose, or its kubelet reports. */
  readonly state: "spared" | "dead" | "fenced";
  readonly steps: readonly Step[];
  readonly remember: Case;
}

/** A machine that is back within this time keeps its Pods. */
export const graceMs = 30_000;

const readyOf = ({ status }: Node | Pod): string | undefined =>
  [...(status?.conditions ?? [])].find(({ type }) => type === "Ready")?.status;

/** @param known undefined for a new case */
export function planFailover(facts: Facts, known: Case | undefined): Decision {
  const { verdict, node, pods, now } = facts;
  const before = known ?? { since: now };
  const withdraw = ofPods("withdraw-pods", pods, (pod) => readyOf(pod) === "True");
  if (isStopped(node)) return { state: "spared", steps: [], remember: { since: now } };
  if (readyOf(node) !== "Unknown") {
    const remember = { ...before, since: now };
    if (before.wasMarked || verdict.evidence !== "silent") return { state: "spared", steps: [], remember };
    return { state: "dead", steps: [{ kind: "mark-node" }, ...withdraw], remember };
  }
  const remember: Case = { since: before.since, wasMarked: true, ...seenFencing(facts, before) };
  if (isFencedByUs(node)) return { state: "fenced", steps: ofPods("delete-pods", pods, leavesFencedNode), remember };
  const replace = now - before.since >= graceMs ? ofPods("replace-pods", pods, isReplaceable) : [];
  // A withdrawal changes the versions of the Pods, so the replacement waits for the next run.
  const steps = [...(withdraw.length > 0 ? withdraw : replace), ...fencingSteps(facts, remember)];
  return { state: "dead", steps, remember };
}

function seenFencing({ node, now }: Facts, { fencing }: Case): Pick<Case, "fencing"> {
  const id = fencingId(node);
  return id === undefined ? {} : { fencing: fencing?.id === id ? fencing : { id, seenAt: now } };
}

function fencingSteps({ level, node, now }: Facts, { fencing }: Case): readonly Step[] {
  if (level !== "fenced" || !hasWatchdog(node) || isOutOfService(node)) return [];
  if (fencing === undefined) return [{ kind: "begin-fencing" }];
  return now - fencing.seenAt >= fencedAfterMs ? [{ kind: "taint-node" }] : [];
}

function ofPods(
  kind: Extract<Step, { pods: unknown }>["kind"],
  all: readonly Pod[],
  isAffected: (pod: Pod) => boolean,
): readonly Step[] {
  const pods = all.filter(isAffected);
  return pods.length === 0 ? [] : [{ kind, pods }];
}
