import type { FileSpec } from "@k8sd/lib/write-file.ts";
import type { Paths } from "../host/paths.ts";
import type { StepContext } from "../operations/plan.ts";
import type { SuppliedPki } from "../pki/supplied.ts";
import { sealClusterSecrets } from "../secrets/cluster-secrets.ts";
import type { NodeContext } from "./context.ts";
import { createFiles } from "./create-files.ts";
import { completeNodePki, kubeconfigFiles } from "./pki.ts";
import type { LocalNode } from "./record.ts";

export interface WriteCertificatesDeps extends Pick<NodeContext, "now" | "seal" | "nodeKey"> {
  readonly paths: Paths;
}

/**
 * Creates the certificates that were not supplied and writes all of them. Control planes also store the cluster's
 * shared secrets, encrypted.
 */
export async function writeCertificates(
  input: LocalNode,
  supplied: SuppliedPki,
  context: StepContext,
  deps: WriteCertificatesDeps,
): Promise<void> {
  const now = new Date(deps.now());
  const own = deps.nodeKey.certificate(input.spec.name);
  const identity: SuppliedPki = { "server-crt": own.certificate, "server-key": own.key };
  const pki = completeNodePki(input, { ...supplied, ...identity }, now);
  const files: FileSpec[] = [...pki.files, ...kubeconfigFiles(input.spec, pki)];
  if (input.spec.role === "control-plane") {
    const content = sealClusterSecrets(pki.cluster, await deps.seal());
    files.push({ path: deps.paths.clusterSecrets, content, mode: 0o600 });
  }
  await createFiles(files, context);
}
