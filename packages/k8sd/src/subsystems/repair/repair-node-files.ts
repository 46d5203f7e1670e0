import { rm } from "node:fs/promises";
import { join } from "node:path";
import { exists } from "@k8sd/lib/read-file.ts";
import { writeFileAtomic } from "@k8sd/lib/write-file.ts";
import type { Logger } from "pino";
import { extraConfigFiles } from "../../core/components/extra-files.ts";
import { readKubeconfig } from "../../core/kube/kubeconfig.ts";
import { certificateFile, issuedRows } from "../../core/node/own-certificates.ts";
import type { LocalNode } from "../../core/node/record.ts";
import type { Controller } from "../../core/operations/controller.ts";
import { isBlank, isCutOffPem, readRaw } from "./cut-off-files.ts";

export interface NodeFilesDeps {
  readonly self: () => LocalNode;
  readonly isBusy: () => boolean;
  readonly log: Logger;
}

/** The renewal of certificates looks as often. */
const lookMs = 60_000;
const busyMs = 1_000;

/**
 * Moves certificates and kubeconfigs that were cut off aside, so that the renewal issues them again, and writes the lost files of
 * the node's configuration.
 */
export function repairNodeFiles({ self, isBusy, log }: NodeFilesDeps): Controller {
  return {
    name: "repair-node-files",
    reconcile: async () => {
      if (isBusy()) return busyMs;
      const node = self();
      for (const path of await findCutOff(node)) {
        log.warn({ path }, "Deleting a file that is cut off, so that it is issued again");
        await rm(path, { force: true });
      }
      for (const file of extraConfigFiles(node.spec)) {
        if (!isBlank(await readRaw(file.path)) || isBlank(String(file.content))) continue;
        log.warn({ path: file.path }, "Restoring a lost file");
        await writeFileAtomic(file);
      }
      const { workerMark: path } = node.spec.paths;
      if (node.role === "worker" && !(await exists(path))) await writeFileAtomic({ path, content: "", mode: 0o600 });
      return lookMs;
    },
  };
}

/** Other content is the administrator's. The renewal finds empty files itself. */
async function findCutOff(node: LocalNode): Promise<readonly string[]> {
  const found: string[] = [];
  const checkPem = async (path: string): Promise<void> => {
    const text = await readRaw(path);
    if (text !== "" && (isBlank(text) || (text.includes("-----BEGIN") && isCutOffPem(text)))) found.push(path);
  };
  for (const row of issuedRows(node)) {
    const path = certificateFile(node, row, "crt");
    if (row.stored.in !== "kubeconfig") {
      await checkPem(path);
      await checkPem(certificateFile(node, row, "key"));
      continue;
    }
    if (row.stored.credentials !== undefined) await checkPem(join(node.spec.paths.kubernetes, row.stored.credentials));
    // Editors end a file with a line break.
    if (/(^|\n)$/.test(await readRaw(path))) continue;
    await readKubeconfig(path).catch(() => found.push(path));
  }
  return found;
}
