import { randomBytes } from "node:crypto";
import { readFile } from "node:fs/promises";
import { readTextIfThere } from "@k8sd/lib/read-file.ts";
import { writeFileAtomic } from "@k8sd/lib/write-file.ts";
import type { Paths } from "../host/paths.ts";
import { resealClusterSecrets } from "./cluster-secrets.ts";
import { createSeal, sealedWith, sealKeyBytes, sealKeyId, splitKeys } from "./seal.ts";

/**
 * This node's seal keys. The first one, the primary, seals; all of them open. Every change is atomic and has reached the disk
 * when the call returns.
 */
export interface Keyring {
  /** IDs of the keys, the primary first. */
  ids(): Promise<readonly string[]>;
  keys(): Promise<readonly Buffer[]>;
  /** Adds a key that opens. */
  add(key: Uint8Array): Promise<void>;
  /** Creates a key that opens, and deletes all others but the primary. @returns the new key's ID */
  create(): Promise<string>;
  /** Makes this key the primary and seals this node's own secrets with it. */
  setPrimary(id: string): Promise<void>;
  /** Deletes keys, but never the primary. */
  forget(ids: readonly string[]): Promise<void>;
}

export function createKeyring({ sealKey, clusterSecrets }: Pick<Paths, "sealKey" | "clusterSecrets">): Keyring {
  const keys = async () => splitKeys(await readFile(sealKey));
  const write = async (next: readonly Uint8Array[]) =>
    writeFileAtomic({ path: sealKey, content: Buffer.concat(next), mode: 0o600 });

  /** Seals the cluster secrets in this node's file with the primary. */
  async function resealOwn(): Promise<void> {
    const all = await keys();
    const sealed = await readTextIfThere(clusterSecrets);
    const [first] = all;
    if (sealed === undefined || first === undefined || sealedWith(sealed) === sealKeyId(first)) return;
    const content = resealClusterSecrets(sealed, createSeal(Buffer.concat(all)));
    await writeFileAtomic({ path: clusterSecrets, content, mode: 0o600 });
  }

  return {
    keys,
    ids: async () => (await keys()).map(sealKeyId),
    add: async (key) => {
      const all = await keys();
      if (!all.map(sealKeyId).includes(sealKeyId(key))) await write([...all, key]);
    },
    create: async () => {
      const [first] = await keys();
      const key = randomBytes(sealKeyBytes);
      await write(first === undefined ? [key] : [first, key]);
      return sealKeyId(key);
    },
    setPrimary: async (id) => {
      const all = await keys();
      const [first] = all;
      if (first === undefined || sealKeyId(first) !== id) {
        const chosen = all.filter((key) => sealKeyId(key) === id);
        if (chosen.length === 0) throw new Error(`this node has no seal key ${id}`);
        await write([...chosen, ...all.filter((key) => sealKeyId(key) !== id)]);
      }
      await resealOwn();
    },
    forget: async (ids) => {
      const [first, ...others] = await keys();
      const kept = others.filter((key) => !ids.includes(sealKeyId(key)));
      if (first !== undefined && kept.length < others.length) await write([first, ...kept]);
    },
  };
}
