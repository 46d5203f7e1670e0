import { writeFileAtomic } from "@k8sd/lib/write-file.ts";
import { createPaths } from "../../../../../src/core/host/paths.ts";
import { completeNodePki, kubeconfigFiles } from "../../../../../src/core/node/pki.ts";
import type { LocalNode } from "../../../../../src/core/node/record.ts";
import { changeNode } from "../../../../../src/core/node/spec.ts";
import type { SuppliedPki } from "../../../../../src/core/pki/supplied.ts";
import { sealClusterSecrets } from "../../../../../src/core/secrets/cluster-secrets.ts";
import { createSealFile } from "../../../../../src/core/secrets/seal.ts";
import { aPreparation } from "../../../../support/bootstrap-input.ts";
import { createTestHost } from "../../../../support/fake-host.ts";
import type { Node } from "./trust.ts";

/** A node with its certificates in files, without a daemon. */
export async function createNode(over: Partial<LocalNode>, supplied: SuppliedPki): Promise<Node> {
  const host = await createTestHost();
  const { root: top, snap, snapCommon } = host.paths;
  const paths = createPaths({ root: top, snap, snapCommon });
  const node = changeNode(aPreparation({ kubernetes: true, paths, config: { "datastore-type": "etcd" } }).input, over);
  const pki = completeNodePki(node, supplied, new Date());
  await writeFileAtomic({ path: paths.sealKey, content: Buffer.alloc(32, 7), mode: 0o600 });
  const content = sealClusterSecrets(pki.cluster, await createSealFile(paths.sealKey)());
  const sealed = { path: paths.clusterSecrets, content, mode: 0o600 };
  for (const file of [...pki.files, ...kubeconfigFiles(node.spec, pki), sealed]) await writeFileAtomic(file);
  return { host, node, isWorker: node.spec.role === "worker" };
}
