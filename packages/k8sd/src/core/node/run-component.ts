import { ensureDirectory } from "@k8sd/lib/write-file.ts";
import type { ComponentSpec, NodeSpec } from "../components/component.ts";
import type { Edits } from "../host/services/service-files.ts";
import type { ServiceManager } from "../host/services/service-manager.ts";
import { awaitService } from "./await-service.ts";
import { withEdits } from "./service-changes.ts";

export interface RunOptions {
  /** Default "start": a service that runs already goes on as it is. */
  readonly how?: "start" | "restart";
  readonly edits?: Edits;
  readonly patienceMs?: number;
}

/** Writes the files of a component, starts its service and waits until it does its work. */
export async function runComponent(
  component: ComponentSpec,
  spec: NodeSpec,
  services: ServiceManager,
  signal: AbortSignal,
  { how = "start", edits, patienceMs }: RunOptions = {},
): Promise<void> {
  const { service, directories } = component.render(spec);
  for (const { path, mode } of directories) await ensureDirectory(path, mode);
  await services.apply(service, signal, edits);
  await services[how](component.name, signal);
  const kept = edits === "keep" ? (await services.files.preview(service, edits)).edits : [];
  await awaitService(component, withEdits(spec, component.name, kept), services, signal, patienceMs);
}
