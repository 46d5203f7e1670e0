import { randomUUID } from "node:crypto";
import type { Datastore } from "@k8sd/datastore/client/datastore.ts";
import type { Paths } from "../../../core/host/paths.ts";
import { createLedgerStore } from "../../../core/ledger/store.ts";
import { replaceableSecrets } from "../../../core/pki/create-successors.ts";
import { readClusterSecrets } from "../../../core/secrets/cluster-secrets.ts";
import {
  type RotationRecord,
  rotatedSecretsKey,
  rotationKey,
  rotationPrefix,
  sealRotated,
} from "../../../core/secrets/rotated-secrets.ts";
import { createSealFile } from "../../../core/secrets/seal.ts";

/**
 * After a restore on a node that goes on: all nodes take the keys and CAs with which this node signs now, and accept no others. The
 * snapshot may be from before their replacement, or from its middle.
 */
export async function keepPresentAuthorities(
  restored: Datastore,
  paths: Pick<Paths, "sealKey" | "clusterSecrets">,
  signal: AbortSignal,
): Promise<void> {
  await restored.txn({ success: [{ op: "delete", range: { prefix: rotationPrefix } }] }, { signal });
  const seal = await createSealFile(paths.sealKey)();
  const own = await readClusterSecrets(paths, seal);
  // Each replacement sets this one.
  if (own["ca-cross-crt"] === undefined) return;
  const value: RotationRecord = { id: randomUUID(), phase: "done" };
  const secrets = sealRotated({ old: replaceableSecrets(own) }, seal);
  const writes = [
    { key: rotationKey, value },
    { key: rotatedSecretsKey, value: secrets },
  ];
  await createLedgerStore(restored).write(writes, signal);
}
