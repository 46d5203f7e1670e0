import { join } from "node:path";
import { exists, readTextIfThere, readTextOrEmpty } from "@k8sd/lib/read-file.ts";
import { removeFile } from "@k8sd/lib/write-file.ts";
import type { Logger } from "pino";
import { updateArgs } from "../../core/host/services/args-file.ts";
import type { ServiceManager } from "../../core/host/services/service-manager.ts";
import type { LocalNode } from "../../core/node/record.ts";
import { runningComponents } from "../../core/node/service-changes.ts";
import { isCutOff, isJson } from "./cut-off-files.ts";

/**
 * Writes the units of the node's services, and their files that a power cut left empty or cut off. Other changes of settings wait
 * for the node's turn, which needs a running datastore.
 */
export async function repairServiceFiles(
  node: LocalNode,
  { services, log }: { readonly services: Pick<ServiceManager, "apply" | "files">; readonly log: Logger },
  signal: AbortSignal,
): Promise<void> {
  const { paths } = node.spec;
  for (const { name, render } of runningComponents(node)) {
    const { service } = render(node.spec);
    const record = join(paths.appliedArgs, `${name}.json`);
    if (!isJson(await readTextOrEmpty(record))) await removeFile(record);
    const args = { path: join(paths.args, name), content: updateArgs("", { set: service.args, remove: [] }).text };
    let isLost = !(await exists(args.path));
    for (const { path, content } of [args, ...service.files]) {
      const text = await readTextIfThere(path);
      if (text === undefined || !isCutOff(text, content)) continue;
      log.warn({ path }, "Writing a damaged file again");
      await removeFile(path);
      isLost = true;
    }
    await services.files.adopt(service);
    const isCurrent = (await services.files.preview(service, "keep")).paths.length === 0;
    if (isLost || isCurrent) await services.apply(service, signal, "keep");
  }
}
