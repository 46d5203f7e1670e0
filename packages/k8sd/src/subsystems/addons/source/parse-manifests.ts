import { invalidAt, isRecord, type Placed, type UserObject } from "../content.ts";
import { parseYaml } from "./parse-yaml.ts";

/** Reads the objects of a file, also those in lists. */
export async function parseManifests(file: string, text: string, signal: AbortSignal): Promise<readonly Placed[]> {
  return (await parseYaml(file, text, signal)).flatMap(({ place, value }) => objectsIn(place, value));
}

const required = "Each document needs apiVersion, kind and metadata.name.";

function objectsIn(place: string, value: unknown): readonly Placed[] {
  if (!isRecord(value)) throw invalidAt(place, "the document is not a Kubernetes object", required);
  const { apiVersion, kind, metadata, items } = value;
  if (typeof kind === "string" && kind.endsWith("List") && "items" in value) {
    return Array.isArray(items) ? items.flatMap((item) => objectsIn(place, item)) : [];
  }
  const { name, namespace, labels, annotations } = isRecord(metadata) ? metadata : ({} as Record<string, unknown>);
  for (const [field, given] of Object.entries({ apiVersion, kind, "metadata.name": name })) {
    if (given === undefined || given === null || given === "") throw invalidAt(place, `${field} is missing`, required);
    requireText(place, field, given);
  }
  requireText(place, "metadata.namespace", namespace ?? "");
  for (const [field, map] of Object.entries({ labels, annotations })) {
    if (!isRecord(map ?? {})) throw invalidAt(place, `metadata.${field} is not a map`, "Write it as KEY: VALUE lines.");
    for (const [key, given] of Object.entries(map ?? {})) requireText(place, `metadata.${field}.${key}`, given ?? "");
  }
  if (!/^([a-z0-9][-a-z0-9.]*\/)?[a-z0-9]+$/.test(String(apiVersion))) {
    throw invalidAt(place, `${JSON.stringify(apiVersion)} is not a valid apiVersion`, "Write it like v1 or apps/v1.");
  }
  if (/^\.\.?$/.test(String(name)) || /^\.\.?$/.test(String(namespace))) {
    throw invalidAt(place, "a name cannot consist of dots", "Choose another name.");
  }
  return [{ place, object: value as UserObject }];
}

function requireText(place: string, field: string, value: unknown): void {
  if (typeof value !== "string") throw invalidAt(place, `${field} is not text`, "Put the value into quotes.");
}
