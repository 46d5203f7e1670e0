import { encryptionKeysRecord } from "./encryption-keys.ts";
import { rotatedSecretsKey } from "./rotated-secrets.ts";
import { signingKeyRecord } from "./signing-key.ts";

export const snapshotLockRecord = "k8sd/snapshots/lock";
export const snapshotStoreRecord = "k8sd/snapshots/store";

/** The ledger keys whose values are sealed, each bound to its key. A rotation of the seal key reseals exactly these. */
export const sealedRecords: readonly string[] = [
  snapshotLockRecord,
  snapshotStoreRecord,
  signingKeyRecord,
  rotatedSecretsKey,
  encryptionKeysRecord,
];
