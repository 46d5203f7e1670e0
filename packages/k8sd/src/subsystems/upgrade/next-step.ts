import { isOpen, type NodeTurn, type UpgradeRecord } from "../../core/ledger/upgrade-records.ts";
import type { Candidate } from "./prepare.ts";

export type NextStep =
  /** Nothing is left to do. */
  | { readonly kind: "none" }
  | { readonly kind: "wait"; readonly reason: string }
  /** Makes a Node schedulable again. */
  | { readonly kind: "uncordon"; readonly node: NodeTurn }
  | { readonly kind: "begin"; readonly node: NodeTurn }
  | { readonly kind: "drain"; readonly node: NodeTurn }
  | { readonly kind: "finish" };

const isUnderWay = ({ state }: NodeTurn): boolean => state === "draining" || state === "installing";
const isWaiting = ({ state }: NodeTurn): boolean => state === "waiting";

/** A pause after the last node's turn has nothing to stop. */
const continues = ({ phase, nodes }: UpgradeRecord): boolean =>
  phase === "running" || (phase === "paused" && !nodes.some(isWaiting));

/** Decides how the upgrade continues. Only one node at a time changes, and only while all others are ready. */
export function nextStep(record: UpgradeRecord, members: readonly Candidate[]): NextStep {
  const cordoned = record.nodes.find((node) => node.cordoned === true && !isUnderWay(node));
  if (cordoned !== undefined) return { kind: "uncordon", node: cordoned };
  const changing = record.nodes.find(isUnderWay);
  if (changing !== undefined) {
    if (changing.state === "draining") return { kind: "drain", node: changing };
    const silent = silenceOf(members.find(({ id }) => id === changing.id));
    if (silent === undefined) return { kind: "wait", reason: `${changing.name} installs its release` };
    const remedy = `start it, or run 'k8s remove-node ${changing.name}'`;
    return { kind: "wait", reason: `${changing.name} ${silent}, in the middle of its installation: ${remedy}` };
  }
  if (!continues(record)) return { kind: "none" };
  const next = record.nodes.find(isWaiting);
  if (next === undefined) return { kind: "finish" };
  const report = members.find(({ id }) => id === next.id)?.report;
  if (report !== undefined && ![report.current, report.next].some((release) => release?.revision === next.revision)) {
    const remedy = "run 'sudo ./install.sh --stage' of it there again";
    return { kind: "wait", reason: `${next.name} does not have the release of the upgrade any more: ${remedy}` };
  }
  const unwell = findUnwell(members);
  return unwell === undefined ? { kind: "begin", node: next } : { kind: "wait", reason: unwell };
}

const silenceOf = (member: Candidate | undefined): string | undefined =>
  member === undefined || typeof member.contact === "string"
    ? undefined
    : `has been silent since ${member.contact.silentSince}`;

/**
 * Returns why no node may change now, if so.
 * @param drained ID of a node without its Pods, which need not be ready
 */
export function findUnwell(members: readonly Candidate[], drained?: string): string | undefined {
  for (const member of members) {
    const unready = member.id === drained ? "" : (member.report?.unready ?? "");
    const reason = silenceOf(member) ?? (unready === "" ? undefined : `is not ready: ${unready}`);
    if (reason !== undefined) return `${member.name} ${reason}`;
  }
  return undefined;
}

/** True when no control plane has anything to do for this upgrade, unless somebody resumes it. */
export function isIdle(record: UpgradeRecord): boolean {
  return !continues(record) && !record.nodes.some((node) => isUnderWay(node) || node.cordoned === true);
}

/** True when nothing is left to do for this upgrade. */
export const isOver = (record: UpgradeRecord): boolean => record.phase !== "paused" && isIdle(record);

const undrained = (node: NodeTurn): NodeTurn => (node.state === "draining" ? { ...node, state: "waiting" } : node);

/** No other node gets its turn until `resumed`. The one that has it finishes, unless it is still being drained. */
export function paused(record: UpgradeRecord): UpgradeRecord {
  if (record.phase !== "running") return record;
  return { ...record, phase: "paused", reason: undefined, nodes: record.nodes.map(undrained) };
}

export const resumed = (record: UpgradeRecord): UpgradeRecord =>
  record.phase === "paused" ? { ...record, phase: "running", reason: undefined } : record;

/** No other node gets its turn. The one that has it finishes, unless it is still being drained, or silent. */
export function aborted(record: UpgradeRecord, members: readonly Candidate[] = []): UpgradeRecord {
  const nodes = record.nodes.map(undrained).map((node): NodeTurn => {
    const silent = silenceOf(members.find(({ id }) => id === node.id));
    return node.state === "installing" && silent !== undefined
      ? { ...node, state: "failed", reason: `it ${silent}` }
      : node;
  });
  return isOpen(record) ? { ...record, phase: "aborted", reason: undefined, nodes } : { ...record, nodes };
}

/** The record without nodes that have left the cluster. */
export function withoutGone(record: UpgradeRecord, members: readonly Pick<Candidate, "id">[]): UpgradeRecord {
  const nodes = record.nodes.filter((node) => members.some(({ id }) => id === node.id));
  return nodes.length === record.nodes.length ? record : { ...record, nodes };
}

/** The record with another state of one node. */
export function withTurn(record: UpgradeRecord, id: string, change: Partial<NodeTurn>): UpgradeRecord {
  return { ...record, nodes: record.nodes.map((node) => (node.id === id ? { ...node, ...change } : node)) };
}
