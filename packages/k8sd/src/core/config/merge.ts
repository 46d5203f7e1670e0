import { isDeepStrictEqual } from "node:util";
import { withDnsAddress } from "./dns-address.ts";
import { type Change, refuseFixedKey } from "./fixed-keys.ts";
import { throwProblems } from "./problems.ts";
import { type ClusterConfig, type Section, sections, withAllSections } from "./types.ts";
import { problemsOf } from "./validate.ts";

/**
 * Merges a change into the stored configuration: values one by one, lists as a whole, annotations by key. The first change that
 * is not allowed, in the order of the sections, becomes the error.
 */
export function mergeClusterConfig(old: ClusterConfig, change: ClusterConfig): ClusterConfig {
  // The journal may hold the change of an earlier release.
  const next = withAllSections(change);
  const merged = Object.fromEntries(sections.map((section) => [section, mergeSection(section, { old, next })]));
  // Keeps sections that a newer version of k8sd has stored.
  const { annotations: known, ...rest } = old;
  const annotations = mergeAnnotations(known, next.annotations);
  // Each value comes from the same place in one of two valid configurations.
  const all = { ...rest, ...merged, ...(annotations === undefined ? {} : { annotations }) } as ClusterConfig;
  // Without an address, a cluster of an earlier version had no DNS. It gets one when CoreDNS works there.
  const result = old.dns.enabled === true ? all : withDnsAddress(all);
  refuseNewProblems(old, result);
  return result;
}

/** Problems that the stored configuration has already, by rules of a newer k8sd, do not block other changes. */
function refuseNewProblems(old: ClusterConfig, next: ClusterConfig): void {
  const before = new Set(problemsOf(old).map(({ message }) => message));
  const problems = problemsOf(next).filter(({ message }) => !before.has(message));
  throwProblems(problems, "updated cluster configuration is not valid: ");
}

function mergeSection(section: Section, change: Change): Record<string, unknown> {
  const old: Record<string, unknown> = change.old[section];
  const merged = { ...old };
  for (const [key, value] of Object.entries(change.next[section])) {
    if (value === undefined || isDeepStrictEqual(value, old[key])) continue;
    if (old[key] !== undefined) refuseFixedKey(`${section}.${key}`, change, Array.isArray(value));
    merged[key] = value;
  }
  return merged;
}

/** The value "-" removes an annotation. */
function mergeAnnotations(
  old: Readonly<Record<string, string>> | undefined,
  next: Readonly<Record<string, string>> = {},
): Record<string, string> | undefined {
  const merged = Object.entries({ ...old, ...next }).filter(([key]) => next[key] !== "-");
  return merged.length === 0 ? undefined : Object.fromEntries(merged);
}
