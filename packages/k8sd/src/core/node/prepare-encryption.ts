import { exists } from "@k8sd/lib/read-file.ts";
import { createLedgerStore } from "../ledger/store.ts";
import { syncEncryptionFile } from "../secrets/encryption-file.ts";
import { encryptionKeysRecord } from "../secrets/encryption-keys.ts";
import { connectDatastore } from "./connections.ts";
import type { NodeContext } from "./context.ts";
import type { LocalNode } from "./record.ts";

/** Writes the keys for Secrets before an operation starts kube-apiserver, which does not get ready while it cannot read one. */
export async function prepareEncryption(
  { spec, clusterId }: Pick<LocalNode, "spec" | "clusterId">,
  services: readonly string[],
  { seal, now }: Pick<NodeContext, "seal" | "now">,
  signal: AbortSignal,
): Promise<void> {
  if (spec.encryptsSecrets !== true || !services.includes("kube-apiserver")) return;
  await using datastore = await connectDatastore(spec);
  const store = createLedgerStore(datastore);
  const sealed = await store.read<string>(encryptionKeysRecord, signal);
  try {
    if (sealed !== undefined) (await seal()).open(sealed.value, encryptionKeysRecord);
  } catch (error) {
    // A lost seal key must not block a recovery, which the node's present keys usually fit.
    if (await exists(spec.paths.encryptionConfig)) return;
    throw error;
  }
  await syncEncryptionFile(store, { clusterId, paths: spec.paths, seal, now }, signal);
}
