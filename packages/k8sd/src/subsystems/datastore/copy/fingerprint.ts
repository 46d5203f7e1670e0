import { createHash, type Hash } from "node:crypto";
import type { KeyValue } from "@k8sd/datastore/client/datastore.ts";
import { AppError } from "@k8sd/lib/app-error.ts";

/** Equal for two datastores with the same keys, values and leases and the same order of changes. */
export interface Fingerprint {
  add(kv: Pick<KeyValue, "key" | "value" | "lease" | "modRevision">): void;
  result(): Content;
}

export interface Content {
  readonly keys: number;
  /** SHA-256, hexadecimal. */
  readonly hash: string;
  /** Mod revisions of the keys without a lease, in key order. */
  readonly revisions: readonly number[];
}

export function createFingerprint(): Fingerprint {
  const hash = createHash("sha256");
  const revisions: number[] = [];
  let keys = 0;
  return {
    add(kv) {
      keys += 1;
      addBytes(hash, kv.key);
      addBytes(hash, kv.value);
      hash.update(`${kv.lease};`);
      // A copy writes keys with a lease last.
      if (kv.lease === 0n) revisions.push(kv.modRevision);
    },
    result: () => ({ keys, hash: hash.digest("hex"), revisions }),
  };
}

/** Adds the length too, so that different contents never give the same bytes. */
function addBytes(hash: Hash, bytes: Uint8Array): void {
  hash.update(`${bytes.length}:`).update(bytes);
}

/** True when the copy has no two changes in reverse order; it may have merged several into one. */
export function sameOrder(source: readonly number[], copy: readonly number[]): boolean {
  if (source.length !== copy.length) return false;
  const order = source.map((_, index) => index).sort((a, b) => (source[a] ?? 0) - (source[b] ?? 0));
  // Changes of one revision have no order.
  let floor = 0;
  let highest = 0;
  let previous = -1;
  for (const index of order) {
    const revision = source[index] ?? 0;
    if (revision !== previous) floor = highest;
    previous = revision;
    const copied = copy[index] ?? 0;
    if (copied < floor) return false;
    highest = Math.max(highest, copied);
  }
  return true;
}

/** @returns the content of the copy; throws when it differs from its source */
export async function requireSameContent(source: Promise<Content>, target: Promise<Content>): Promise<Content> {
  const [original, copied] = await Promise.all([source, target]);
  const { keys, hash, revisions } = copied;
  if (hash === original.hash && sameOrder(original.revisions, revisions)) return copied;
  throw new AppError("internal", "cannot copy the datastore: the copy differs from its source", {
    remedy: "stop other programs that write to the target, and try again",
    details: { keys, sourceKeys: original.keys, hash, sourceHash: original.hash },
  });
}
