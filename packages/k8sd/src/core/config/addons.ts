import type { AddonSource } from "@k8sd/api-types";
import { parseMs } from "@k8sd/lib/duration.ts";
import { type Problem, problem } from "./problems.ts";

/** Helm's limit for the name of a release. */
const maxName = 53;
export const maxAddons = 100;

const isLabel = (text: string, length: number): boolean =>
  text.length <= length && /^[a-z0-9]([-a-z0-9]*[a-z0-9])?$/.test(text);
export const isAddonName = (name: string): boolean => isLabel(name, maxName);
export const addonNameRule = `Use at most ${maxName} lower-case letters, digits and '-'.`;

export const hasContent = ({ path, manifests, chart }: AddonSource): boolean =>
  (path ?? manifests ?? chart) !== undefined;

/** The problems of one add-on that show without its files. @param at prefix of the keys */
export function addonProblems(source: AddonSource, at = ""): readonly Problem[] {
  const problems: Problem[] = [];
  const refuse = (key: keyof AddonSource, why: string, remedy: string): void => {
    problems.push({ ...problem(at + key, `${at}${key}: ${why}`, remedy), why });
  };
  for (const name of [source.name, ...(source["depends-on"] ?? [])].filter((each) => !isAddonName(each))) {
    const key = name === source.name ? "name" : "depends-on";
    refuse(key, `${JSON.stringify(name)} is not a valid name of an add-on`, addonNameRule);
  }
  const contents = (["path", "manifests", "chart"] as const).filter((key) => source[key] !== undefined);
  if (contents.length !== 1) {
    const why = contents.length === 0 ? "the add-on has no content" : `it conflicts with ${contents[0]}`;
    refuse(contents[1] ?? "name", why, "Give exactly one of path, manifests and chart.");
  }
  for (const key of ["repo", "version"] as const) {
    if (source[key] === undefined || source.chart !== undefined) continue;
    refuse(key, "it applies only to a chart from a repository", "Remove it.");
  }
  if (source.namespace !== undefined && !isLabel(source.namespace, 63)) {
    const why = `${JSON.stringify(source.namespace)} is not a valid name of a namespace`;
    refuse("namespace", why, "Use at most 63 lower-case letters, digits and '-'.");
  }
  const timeout = source["chart-timeout"];
  if (timeout !== undefined && chartTimeoutMs(timeout) === undefined) {
    refuse("chart-timeout", `${JSON.stringify(timeout)} is not a duration between 1s and 24h`, "Write it like 10m.");
  }
  return problems;
}

export function chartTimeoutMs(text: string): number | undefined {
  const ms = parseMs(text);
  return ms !== undefined && ms >= 1_000 && ms <= 86_400_000 ? ms : undefined;
}

/** The problems of the key `addons` in a bootstrap file. */
export function addonListProblems(sources: readonly AddonSource[] = []): readonly Problem[] {
  if (sources.length > maxAddons) {
    return [problem("addons", `addons: there are more than ${maxAddons}`, "Combine manifests into fewer add-ons.")];
  }
  const dependencies = new Map(sources.map((source) => [source.name, source["depends-on"] ?? []]));
  return sources.flatMap((source, index) => {
    const { name } = source;
    const at = `addons[${index}].`;
    const refuse = (key: string, why: string, remedy: string): Problem => ({
      ...problem(at + key, `${at}${key}: ${why}`, remedy),
      why,
    });
    const isRepeated = sources.findIndex((other) => other.name === name) < index;
    const unknown = (source["depends-on"] ?? []).filter((other) => !dependencies.has(other));
    const cycle = findCycle(name, dependencies);
    return [
      ...addonProblems(source, at),
      ...(isRepeated ? [refuse("name", `another add-on is named ${name} too`, "Rename one of them.")] : []),
      ...unknown.map((other) => refuse("depends-on", `no add-on is named ${other}`, "Add it, or correct the name.")),
      ...(cycle ? [refuse("depends-on", `it closes the cycle ${cycle.join(" → ")}`, "Remove one dependency.")] : []),
    ];
  });
}

/** @returns the names on a way from an add-on back to itself */
export function findCycle(
  name: string,
  dependencies: ReadonlyMap<string, readonly string[]>,
): readonly string[] | undefined {
  const ways = new Map<string, readonly string[]>([[name, [name]]]);
  for (const [current, way] of ways) {
    for (const next of dependencies.get(current) ?? []) {
      if (next === name) return [...way, name];
      if (!ways.has(next)) ways.set(next, [...way, next]);
    }
  }
  return undefined;
}
