import { readFile } from "node:fs/promises";
import { join } from "node:path";
import { AppError } from "@k8sd/lib/app-error.ts";
import { namesIn, readTextOrEmpty } from "@k8sd/lib/read-file.ts";
import { writeFileAtomic } from "@k8sd/lib/write-file.ts";
import { parse, stringify } from "yaml";
import type { Paths } from "../paths.ts";
import type { ServiceSpec } from "../services/service-manager.ts";
import { joinCommand } from "./command-line.ts";
import { type Layer, type LayerServiceText, parseLayer } from "./layer.ts";

const fileName = /^(\d{3})-([a-z](?:-?[a-z0-9]){2,})\.yaml$/;
const folderName = /^(\d{3})-([a-z](?:-?[a-z0-9]){2,})\.d$/;

/** Reads the layers of a directory in their order: `NNN-label.yaml`, and one level of `NNN-label.d/MMM-label.yaml`. */
export async function readLayers(directory: string): Promise<readonly Layer[]> {
  const found: { order: number; label: string; path: string }[] = [];
  for (const entry of await namesIn(directory)) {
    const file = fileName.exec(entry);
    const folder = folderName.exec(entry);
    if (file !== null)
      found.push({ order: 1000 * Number(file[1]), label: file[2] ?? "", path: join(directory, entry) });
    else if (folder !== null) {
      for (const inner of await namesIn(join(directory, entry))) {
        const match = fileName.exec(inner);
        if (match === null) continue;
        const order = 1000 * Number(folder[1]) + Number(match[1]);
        found.push({ order, label: `${folder[2]}/${match[2]}`, path: join(directory, entry, inner) });
      }
    }
  }
  found.sort((a, b) => a.order - b.order);
  found.forEach(({ order, label, path }, index) => {
    const other = found.slice(0, index).find((earlier) => earlier.order === order || earlier.label === label);
    if (other !== undefined) {
      throw new AppError(
        "conflict",
        `cannot order the layers: ${other.path} and ${path} have the same number or label`,
        {
          remedy: "Rename one of them.",
        },
      );
    }
  });
  return Promise.all(found.map(async ({ path }) => parseLayer(path, await readFile(path))));
}

/** The first one, so that the user's layers can override it. */
const ownFileName = "001-k8s.yaml";

/** Edits k8sd's own layer. @returns whether the file changed. Calls must not run in parallel. */
export async function editOwnLayer(
  directory: string,
  edit: (services: Map<string, LayerServiceText>) => void,
): Promise<boolean> {
  const path = join(directory, ownFileName);
  const before = await readTextOrEmpty(path);
  parseLayer(path, before);
  const written = (parse(before) ?? {}) as { services?: Record<string, LayerServiceText> };
  const services = new Map(Object.entries(written.services ?? {}));
  edit(services);
  const after = stringify({
    summary: "Services of the Kubernetes node, written by k8sd",
    services: Object.fromEntries(services),
  });
  if (after === before) return false;
  await writeFileAtomic({ path, content: after, mode: 0o600 });
  return true;
}

/** The entry of a service. Its arguments are in its argument file, as with the other service managers. */
export function renderLayerService(
  spec: ServiceSpec,
  paths: Pick<Paths, "runService" | "snap" | "snapCommon">,
  startup: "enabled" | "disabled",
): LayerServiceText {
  return {
    override: "replace",
    summary: spec.description,
    startup,
    command: joinCommand([paths.runService, spec.name, spec.program]),
    after: [...spec.after],
    environment: { SNAP: paths.snap, SNAP_COMMON: paths.snapCommon },
    "on-success": "restart",
    "on-failure": "restart",
    "kill-delay": `${spec.stopTimeoutSeconds}s`,
  };
}
