import { createLedgerStore } from "../ledger/store.ts";
import { syncEncryptionFile } from "../secrets/encryption-file.ts";
import { connectDatastore } from "./connections.ts";
import type { NodeContext } from "./context.ts";
import type { LocalNode } from "./record.ts";

/** Writes the keys for Secrets before an operation starts kube-apiserver, which does not get ready while it cannot read one. */
export async function prepareEncryption(
  { spec }: Pick<LocalNode, "spec">,
  services: readonly string[],
  { seal, now }: Pick<NodeContext, "seal" | "now">,
  signal: AbortSignal,
): Promise<void> {
  if (spec.encryptsSecrets !== true || !services.includes("kube-apiserver")) return;
  await using datastore = await connectDatastore(spec);
  await syncEncryptionFile(createLedgerStore(datastore), { paths: spec.paths, seal, now }, signal);
}
