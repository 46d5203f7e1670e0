import { encryptionKeysRecord } from "./encryption-keys.ts";
import { rotatedSecretsKey } from "./rotated-secrets.ts";
import { signingKeyRecord } from "./signing-key.ts";

export const snapshotLockRecord = "k8sd/snapshots/lock";
export const snapshotStoreRecord = "k8sd/snapshots/store";
/** All values below it are sealed and resealed like those of `sealedRecords`. */
export const addonContentPrefix = "k8sd/addons/content/";

/** The ledger keys whose values are sealed, each bound to its key. A rotation of the seal key reseals them. */
export const sealedRecords: readonly string[] = [
  snapshotLockRecord,
  snapshotStoreRecord,
  signingKeyRecord,
  rotatedSecretsKey,
  encryptionKeysRecord,
];
