import { createPrivateKey, generateKeyPair, type KeyObject } from "node:crypto";
import { promisify } from "node:util";
import type { LedgerStore } from "../ledger/store.ts";
import { privateKeyPem } from "../pki/keys.ts";
import type { Seal } from "./seal.ts";

/** Key of the sealed private key in the datastore. */
export const signingKeyRecord = "k8sd/signing-key";

/** Returns the RSA key with which control planes sign the ConfigMap `k8sd-config`. Creates it on first use. */
export async function readSigningKey(store: LedgerStore, seal: Seal, signal: AbortSignal): Promise<KeyObject> {
  const seen = await store.read<string>(signingKeyRecord, signal);
  if (seen !== undefined) return createPrivateKey(seal.open(seen.value, signingKeyRecord));
  const { privateKey } = await promisify(generateKeyPair)("rsa", { modulusLength: 2048 });
  const value = seal.seal(privateKeyPem(privateKey), signingKeyRecord);
  const guard = { key: signingKeyRecord, seen };
  // Another control plane may have created the key meanwhile.
  await store.swap([guard], [{ key: signingKeyRecord, value }], signal);
  return readSigningKey(store, seal, signal);
}
