import type { AddonStatus } from "@k8sd/api-types";
import type { FolderFindings } from "./folder/watch-folder.ts";
import { type Addon, type Addons, isRemoving, type Reached } from "./records.ts";

export function describeReached({ name, id, state, message, kept = [], at }: Reached, source: string): AddonStatus {
  const time = new Date(at).toISOString();
  return { name, id, state, message, source, ...(kept.length > 0 && { kept: [...kept] }), "updated-at": time };
}

export function describeAddon({ wanted, reached }: Addon): AddonStatus {
  const state = isRemoving(wanted) ? "removing" : "applying";
  return describeReached(reached?.id === wanted.id ? reached : { ...wanted, state, message: "" }, wanted.source);
}

/** The stored add-ons, and the files in this node's folder that could not be stored. */
export function describeAddons(addons: Addons, findings: FolderFindings, folder: string): AddonStatus[] {
  return [...new Set([...addons.keys(), ...findings.keys()])].sort().flatMap((name) => {
    const [addon, finding] = [addons.get(name), findings.get(name)];
    const stored = addon && describeAddon(addon);
    if (finding === undefined) return stored ?? [];
    if (!finding.isRefused) return stored ? { ...stored, message: stored.message || finding.message } : [];
    const message = finding.message + (stored ? ` The stored version is ${stored.state}.` : "");
    const failed = { name, id: stored?.id ?? "", state: "failed", message, at: finding.at } as const;
    return describeReached(failed, stored?.source ?? folder);
  });
}
