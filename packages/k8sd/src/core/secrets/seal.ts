import { createHmac, createSecretKey, type KeyObject, randomBytes } from "node:crypto";
import { readFile } from "node:fs/promises";
import { AppError, isMissingFile } from "@k8sd/lib/app-error.ts";
import { writeFileAtomic } from "@k8sd/lib/write-file.ts";
import { seal, unseal } from "../pki/seal.ts";

/** Encrypts secrets in the datastore with a key that is stored in a file only. */
export interface Seal {
  /** @param context for example the secret's name; opening requires the same one */
  seal(plain: string, context: string): string;
  /** Opens a text that was sealed with any of this node's keys. */
  open(sealed: string, context: string): string;
  /** Derives a secret of 32 bytes, hex, from the input and the key. */
  derive(input: string): string;
}

export const sealKeyBytes = 32;
/** A rotation needs two keys; interrupted rotations may leave more. */
const maxKeys = 8;

/** Identifies a key without revealing it. */
export function sealKeyId(key: Uint8Array): string {
  return createHmac("sha256", key).update("id of a key of the seal").digest("hex").slice(0, 16);
}

/** Reads a key file: the key that seals, followed by others that only open. */
export function splitKeys(file: Uint8Array): readonly Buffer[] {
  const count = file.length / sealKeyBytes;
  if (!Number.isInteger(count) || count < 1 || count > maxKeys) {
    throw new AppError("internal", `cannot use the seal keys: their file has ${file.length} bytes`);
  }
  const bytes = Buffer.from(file);
  return Array.from({ length: count }, (_, at) => bytes.subarray(at * sealKeyBytes, (at + 1) * sealKeyBytes));
}

/** The ID of the key that sealed a text; undefined for texts from before keys had IDs. */
export function sealedWith(sealed: string): string | undefined {
  const at = sealed.indexOf(":");
  return at === -1 ? undefined : sealed.slice(0, at);
}

/** @param file a key file, see `splitKeys` */
export function createSeal(file: Uint8Array): Seal {
  const keys = splitKeys(file).map((bytes) => ({ id: sealKeyId(bytes), key: createSecretKey(bytes) }));
  const [{ id, key } = { id: "", key: createSecretKey(Buffer.alloc(0)) }] = keys;

  function keyOf(sealed: string, context: string): readonly KeyObject[] {
    const wanted = sealedWith(sealed);
    const found = keys.filter((known) => wanted === undefined || known.id === wanted).map((known) => known.key);
    if (found.length > 0) return found;
    throw new AppError(
      "unavailable",
      `cannot open the sealed ${context}: this node does not have the key ${wanted} yet`,
      {
        remedy: "Try again in a moment: the node gets the key from the other control planes.",
      },
    );
  }

  return {
    seal: (plain, context) => `${id}:${seal(Buffer.from(plain, "utf8"), key, context).toString("base64")}`,
    open: (sealed, context) => {
      const bytes = Buffer.from(sealed.slice(sealed.indexOf(":") + 1), "base64");
      const [first, ...others] = keyOf(sealed, context).map((candidate) => () => unseal(bytes, candidate, context));
      return firstThatWorks(first, others).toString("utf8");
    },
    derive: (input) => createHmac("sha256", key).update(input).digest("hex"),
  };
}

/** Tries each key, for a text without a key ID. Throws the first key's error when none fits. */
function firstThatWorks(first: (() => Buffer) | undefined, others: readonly (() => Buffer)[]): Buffer {
  if (first === undefined) throw new Error("no key");
  try {
    return first();
  } catch (error) {
    for (const other of others) {
      try {
        return other();
      } catch {
        // The next one.
      }
    }
    throw error;
  }
}

/**
 * Reads the seal keys at each call, because a join replaces them. Creates a key when there is none.
 * @param mayCreate false while the node has secrets that a new key would not open
 */
export function createSealFile(path: string, mayCreate: () => boolean = () => true): () => Promise<Seal> {
  let making: Promise<Seal> | undefined;
  const read = async (): Promise<Seal> => createSeal(await readFile(path));
  const orMissing = (error: unknown): undefined => {
    if (isMissingFile(error)) return undefined;
    throw error;
  };

  async function make(): Promise<Seal> {
    // Another call may have created the key meanwhile, and a second one could not open what the first one sealed.
    const made = await read().catch(orMissing);
    if (made !== undefined) return made;
    const key = randomBytes(sealKeyBytes);
    await writeFileAtomic({ path, content: key, mode: 0o600 });
    return createSeal(key);
  }

  return async () => {
    const known = await read().catch(orMissing);
    if (known !== undefined) return known;
    if (!mayCreate()) throw new AppError("unavailable", `cannot use the seal keys: ${path} is missing`);
    making ??= make().finally(() => {
      making = undefined;
    });
    return making;
  };
}
