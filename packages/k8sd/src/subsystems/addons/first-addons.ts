import type { AddonSource } from "@k8sd/api-types";
import type { Datastore } from "@k8sd/datastore/client/datastore.ts";
import { addonListProblems } from "../../core/config/addons.ts";
import { throwProblems } from "../../core/config/problems.ts";
import type { Host } from "../../core/host/host.ts";
import { createHelm } from "./charts/helm.ts";
import { invalidAt } from "./content.ts";
import { createAddonRecords, type Packed, pack, type RecordsDeps } from "./records.ts";
import { loadAddon } from "./source/load-addon.ts";

/** An add-on of the bootstrap file, complete before the bootstrap changes anything. */
export interface FirstAddon {
  readonly name: string;
  readonly source: string;
  readonly content: Packed;
}

const loadMs = 300_000;

export async function loadFirstAddons(
  sources: readonly AddonSource[],
  { host, kubernetes }: { readonly host: Host; readonly kubernetes: boolean },
): Promise<{ readonly addons: readonly FirstAddon[]; readonly warnings: readonly string[] }> {
  throwProblems(addonListProblems(sources));
  if (sources.length > 0 && !kubernetes)
    throw invalidAt("addons", "this node runs without Kubernetes", "Remove the key.");
  const signal = AbortSignal.timeout(loadMs);
  const addons: FirstAddon[] = [];
  const warnings: string[] = [];
  for (const given of sources) {
    const { name, source, content, ...rest } = await loadAddon(given, createHelm(host), signal);
    addons.push({ name, source, content: await pack(name, content) });
    warnings.push(...rest.warnings);
  }
  const dependencies = addons.map(({ name, content }) => ({
    name,
    manifests: "",
    "depends-on": [...content.dependsOn],
  }));
  // Annotations may have added dependencies.
  throwProblems(addonListProblems(dependencies));
  return { addons, warnings };
}

export async function storeFirstAddons(
  addons: readonly FirstAddon[],
  datastore: Datastore,
  deps: RecordsDeps,
  signal: AbortSignal,
): Promise<void> {
  if (addons.length === 0) return;
  await createAddonRecords(datastore, deps).change(signal, async ({ put }) => {
    for (const { name, source, content } of addons) await put({ name, source }, content);
  });
}
