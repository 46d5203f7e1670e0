import { existsSync } from "node:fs";
import { dirname, resolve } from "node:path";
import type { AddonSource, BootstrapConfig } from "@k8sd/api-types";
import { failed } from "../terminal/cli-error.ts";
import type { CliDeps } from "../terminal/deps.ts";
import { readText } from "./read-text.ts";

export interface AddonFlags {
  readonly repo?: string;
  readonly version?: string;
  readonly namespace?: string;
  readonly values?: string[];
  readonly set?: string[];
  readonly chartTimeout?: string;
  readonly dependsOn?: string[];
  readonly takeOwnership?: boolean;
}

export async function addonSourceOf(
  name: string,
  from: string | undefined,
  flags: AddonFlags,
  deps: Pick<CliDeps, "stdin">,
): Promise<AddonSource> {
  return {
    name,
    ...(from !== undefined && (await contentOf(from, flags, deps))),
    repo: flags.repo,
    version: flags.version,
    namespace: flags.namespace,
    "values-files": flags.values?.map((file) => resolve(file)),
    set: flags.set,
    "chart-timeout": flags.chartTimeout,
    "depends-on": flags.dependsOn?.flatMap((names) => names.split(",")),
    "take-ownership": flags.takeOwnership,
  };
}

async function contentOf(from: string, { repo }: AddonFlags, deps: Pick<CliDeps, "stdin">) {
  if (from === "-") {
    const manifests = await readText(from, deps).catch((error: unknown) => {
      throw failed("Failed to read the manifests from stdin.", error);
    });
    return { manifests };
  }
  const isInRepository = /^\w[\w-]*\/[\w-]+$/.test(from) && !existsSync(from) && !existsSync(dirname(from));
  return repo !== undefined || from.includes("://") || isInRepository ? { chart: from } : { path: resolve(from) };
}

/** Paths in a bootstrap file are relative to that file. */
export function withAbsolutePaths(config: BootstrapConfig, file: string): BootstrapConfig {
  const absolute = (path: string): string => resolve(dirname(file), path);
  const addons = config.addons?.map((addon) => ({
    ...addon,
    path: addon.path && absolute(addon.path),
    "values-files": addon["values-files"]?.map(absolute),
  }));
  return addons === undefined ? config : { ...config, addons };
}
