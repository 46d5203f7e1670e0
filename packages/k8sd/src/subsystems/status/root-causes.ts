import type { Condition } from "@k8sd/api-types";

/** A condition, and whether its source knows it to be a root cause. */
export interface Finding extends Condition {
  readonly rootCause?: true;
}

/** Conditions that fail whenever the node's components do not work, whatever the reason. */
const symptoms: ReadonlySet<string> = new Set([
  "ServicesRunning",
  "DatastoreAnswers",
  "ControlPlaneAnswers",
  "APIServerReady",
  "NodeReady",
  "PodNetworkReady",
  "NameServersAnswer",
  "PodsStart",
  "NodesReady",
  "APIServicesAvailable",
  "PortsOpen",
]);

/** Puts the root causes first, and marks their symptoms, whose advice would mislead. */
export function rootCausesFirst(findings: readonly Finding[]): Condition[] {
  const causes = findings.filter(({ ok, harmless, rootCause }) => !ok && !harmless && rootCause);
  const [first] = causes;
  const others = findings
    .filter((each) => !causes.includes(each))
    .map((each) => (first && !each.ok && symptoms.has(each.name) ? { ...each, "caused-by": first.name } : each));
  return [...causes, ...others].map(({ rootCause: _, ...condition }) => condition);
}
