import { randomBytes } from "node:crypto";
import type { EncryptionPhase } from "@k8sd/api-types";
import type { ClusterConfig } from "../config/types.ts";
import { configKey } from "../ledger/records.ts";
import type { LedgerStore, Stored, Write } from "../ledger/store.ts";
import { type Seal, sealedWith } from "./seal.ts";

export interface EncryptionKey {
  readonly name: string;
  /** 32 bytes, base64. */
  readonly secret: string;
}

/** The keys with which kube-apiserver encrypts Secret objects. Every one of them decrypts. */
export interface EncryptionKeys {
  readonly phase: EncryptionPhase | "done";
  /** The key that is in use, or is being introduced. */
  readonly newest: EncryptionKey;
  /** When the newest key was created, in milliseconds since the Unix epoch. */
  readonly createdAt: number;
  /** ID of the seal key at that time. */
  readonly sealKey: string;
  readonly older: readonly EncryptionKey[];
  /** Name of the key that encrypts; undefined while Secrets are written in plain text. */
  readonly writer: string | undefined;
  /** True while the datastore's files may contain Secrets in plain text. */
  readonly hasPlainText: boolean;
}

export const encryptionPrefix = "k8sd/secrets/";
export const encryptionKeysRecord = `${encryptionPrefix}keys`;

export const sealIdOf = (seal: Seal): string => sealedWith(seal.seal("", encryptionKeysRecord)) ?? "";

/** Begins the introduction of a new key. Until the next phase, nothing is encrypted with it. */
export function withNewKey(before: EncryptionKeys | undefined, seal: Seal, now: number): EncryptionKeys {
  return {
    phase: "read",
    newest: { name: `k8sd-${randomBytes(6).toString("hex")}`, secret: randomBytes(32).toString("base64") },
    createdAt: now,
    sealKey: sealIdOf(seal),
    older: before === undefined ? [] : allKeys(before),
    writer: before?.writer,
    hasPlainText: before?.hasPlainText ?? true,
  };
}

/** The keys when all Secrets are encrypted with the newest one. */
export function onlyNewest(keys: EncryptionKeys): EncryptionKeys {
  return { ...keys, phase: "done", older: [], writer: keys.newest.name, hasPlainText: false };
}

export const allKeys = ({ newest, older }: EncryptionKeys): readonly EncryptionKey[] => [newest, ...older];

/** @returns undefined in a cluster whose Secrets k8sd does not encrypt */
export async function readKeys(
  store: LedgerStore,
  seal: Seal,
  signal: AbortSignal,
): Promise<Stored<EncryptionKeys> | undefined> {
  const seen = await store.read<string>(encryptionKeysRecord, signal);
  return seen && { ...seen, value: JSON.parse(seal.open(seen.value, encryptionKeysRecord)) as EncryptionKeys };
}

export function keysWrite(keys: EncryptionKeys, seal: Seal): Write {
  return { key: encryptionKeysRecord, value: seal.seal(JSON.stringify(keys), encryptionKeysRecord) };
}

/** @returns false when the record has changed since it was read */
export async function swapKeys(
  store: LedgerStore,
  seen: Stored<EncryptionKeys> | undefined,
  writes: readonly Write[],
  signal: AbortSignal,
): Promise<boolean> {
  return (await store.swap([{ key: encryptionKeysRecord, seen }], writes, signal)) !== undefined;
}

/** Changes the cluster's configuration, so that each control plane restarts kube-apiserver with the keys. */
export async function switchEncryptionOn(store: LedgerStore, signal: AbortSignal): Promise<void> {
  const seen = await store.read<ClusterConfig>(configKey, signal);
  if (seen === undefined || seen.value.apiserver["encrypt-secrets"] === true) return;
  const value: ClusterConfig = { ...seen.value, apiserver: { ...seen.value.apiserver, "encrypt-secrets": true } };
  // After a concurrent change, the controller calls this again.
  await store.swap([{ key: configKey, seen }], [{ key: configKey, value }], signal);
}
