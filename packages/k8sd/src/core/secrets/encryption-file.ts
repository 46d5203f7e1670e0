import { AppError } from "@k8sd/lib/app-error.ts";
import { readTextOrEmpty } from "@k8sd/lib/read-file.ts";
import { writeFileIfChanged } from "@k8sd/lib/write-file.ts";
import { parse, stringify } from "yaml";
import { z } from "zod";
import type { Paths } from "../host/paths.ts";
import { type ClusterRecord, clusterKey } from "../ledger/records.ts";
import { type LedgerStore, type Stored, untilSwapped } from "../ledger/store.ts";
import {
  allKeys,
  type EncryptionKey,
  type EncryptionKeys,
  keysWrite,
  readKeys,
  swapKeys,
  switchEncryptionOn,
  withNewKey,
} from "./encryption-keys.ts";
import type { Seal } from "./seal.ts";

export interface EncryptionFileDeps {
  readonly clusterId: string;
  readonly paths: Pick<Paths, "encryptionConfig">;
  readonly seal: () => Promise<Seal>;
  readonly now: () => number;
}

/** kube-apiserver's EncryptionConfiguration. Its first key encrypts, and plain text always stays readable. */
export function encryptionConfig(keys: EncryptionKeys): string {
  const rank = ({ name }: EncryptionKey): number => Number(name !== keys.writer);
  const secretbox = { secretbox: { keys: allKeys(keys).toSorted((a, b) => rank(a) - rank(b)) } };
  const identity = { identity: {} };
  return stringify({
    apiVersion: "apiserver.config.k8s.io/v1",
    kind: "EncryptionConfiguration",
    resources: [
      { resources: ["secrets"], providers: keys.writer === undefined ? [identity, secretbox] : [secretbox, identity] },
    ],
  });
}

const encryptingFile = z.object({
  resources: z.tuple([
    z.object({
      providers: z.tuple(
        [z.object({ secretbox: z.object({ keys: z.array(z.object({ name: z.string(), secret: z.string() })) }) })],
        z.unknown(),
      ),
    }),
  ]),
});

/** The keys of a file, the one that encrypts first. None when it encrypts nothing, or is missing or damaged. */
async function keysInFile(path: string): Promise<readonly EncryptionKey[]> {
  const text = await readTextOrEmpty(path);
  try {
    return encryptingFile.parse(parse(text, { logLevel: "error" })).resources[0].providers[0].secretbox.keys;
  } catch {
    return [];
  }
}

/**
 * Writes this node's file from the ledger. When the ledger lacks the key with which this node encrypts, the datastore has returned to an
 * earlier state, and may have got Secrets with that key since. The node's keys are then added to the ledger and a rotation begins, so that
 * no key is lost and a replaced one does not stay in use.
 * @returns undefined in a cluster whose Secrets k8sd does not encrypt
 */
export async function syncEncryptionFile(
  store: LedgerStore,
  deps: EncryptionFileDeps,
  signal: AbortSignal,
): Promise<Stored<EncryptionKeys> | undefined> {
  const { encryptionConfig: path } = deps.paths;
  const [seal, own] = await Promise.all([deps.seal(), keysInFile(path)]);
  const { seen } = await untilSwapped("record the keys of Secrets", signal, async () => {
    const seen = await readKeys(store, seal, signal);
    const known = seen === undefined ? [] : allKeys(seen.value);
    const missing = own.filter(({ name }) => !known.some((key) => key.name === name));
    if (own[0] === undefined || !missing.includes(own[0])) return { seen };
    if ((await store.read<ClusterRecord>(clusterKey, signal))?.value.id !== deps.clusterId) {
      throw new AppError("unavailable", "cannot read the keys of Secrets: the datastore does not contain this cluster");
    }
    const next = withNewKey(seen?.value, seal, deps.now());
    await swapKeys(store, seen, [keysWrite({ ...next, older: [...next.older, ...missing] }, seal)], signal);
    await switchEncryptionOn(store, signal);
    return undefined;
  });
  if (seen !== undefined) await writeFileIfChanged({ path, content: encryptionConfig(seen.value), mode: 0o600 });
  return seen;
}
