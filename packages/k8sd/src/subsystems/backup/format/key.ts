import {
  createHash,
  createPrivateKey,
  createPublicKey,
  diffieHellman,
  generateKeyPairSync,
  hkdfSync,
  type KeyObject,
  randomBytes,
  timingSafeEqual,
} from "node:crypto";
import { AppError } from "@k8sd/lib/app-error.ts";

/**
 * Protects snapshots. The operator has the key, the cluster only the lock: a node can create snapshots but not read older ones.
 * Both contain a common secret, which is necessary to create a snapshot that the key opens.
 */
export interface SnapshotKey {
  readonly text: string;
  readonly lock: string;
}

/** The keys of one snapshot. */
export interface FileKeys {
  /** Authenticates the header. */
  readonly header: Buffer;
  /** Encrypts the content. */
  readonly content: Buffer;
}

/** Leads from a snapshot's header to its keys. */
export interface KeyHint {
  /** ID of the operator's key. */
  readonly id: string;
  /** Public half of the snapshot's own key pair, base64url. */
  readonly ephemeral: string;
}

const keyPrefix = "k8s-snapshot-key-1:";
const lockPrefix = "k8s-snapshot-lock-1:";
const partBytes = 32;
/** DER before the 32 bytes of an X25519 key (RFC 8410). */
const privateHead = Buffer.from("302e020100300506032b656e04220420", "hex");
const publicHead = Buffer.from("302a300506032b656e032100", "hex");

export function createSnapshotKey(): SnapshotKey {
  const { privateKey, publicKey } = generateKeyPairSync("x25519");
  const common = randomBytes(partBytes);
  return {
    text: join(keyPrefix, privateBytes(privateKey), common),
    lock: join(lockPrefix, rawPublic(publicKey), common),
  };
}

/** @param text a key file: the key in a line of its own, among comments */
export function lockOf(text: string): string {
  const { privateKey, common } = parseKey(text);
  return join(lockPrefix, rawPublic(createPublicKey(privateKey)), common);
}

/** Identifies a key without revealing it. */
export function keyIdOf(lock: string): string {
  const { recipient, common } = parseLock(lock);
  return createHash("sha256")
    .update("k8sd snapshot key id")
    .update(recipient)
    .update(common)
    .digest("hex")
    .slice(0, 16);
}

/** New keys for one snapshot. */
export function keysForNew(lock: string): { readonly keys: FileKeys; readonly hint: KeyHint } {
  const { recipient, common } = parseLock(lock);
  const own = generateKeyPairSync("x25519");
  const ephemeral = rawPublic(own.publicKey);
  const shared = diffieHellman({ privateKey: own.privateKey, publicKey: publicKeyOf(recipient) });
  return {
    keys: derive(shared, common, ephemeral, recipient),
    hint: { id: keyIdOf(lock), ephemeral: ephemeral.toString("base64url") },
  };
}

/** The keys of an existing snapshot. */
export function keysFor(hint: KeyHint, text: string): FileKeys {
  const { privateKey, common } = parseKey(text);
  const id = keyIdOf(lockOf(text));
  if (hint.id !== id) {
    throw new AppError("invalid", `cannot open the snapshot: it needs the key ${hint.id}, not ${id}`, {
      field: "--key-file",
      remedy:
        "Give the key that was in use when the snapshot was made. Snapshots from before 'k8s snapshot key' need local.key from their directory.",
    });
  }
  const ephemeral = Buffer.from(hint.ephemeral, "base64url");
  if (ephemeral.length !== partBytes) throw new AppError("invalid", "cannot open the snapshot: its header is damaged");
  const shared = diffieHellman({ privateKey, publicKey: publicKeyOf(ephemeral) });
  return derive(shared, common, ephemeral, rawPublic(createPublicKey(privateKey)));
}

export function equalBytes(a: Buffer, b: Buffer): boolean {
  return a.length === b.length && timingSafeEqual(a, b);
}

function derive(shared: Buffer, common: Buffer, ephemeral: Buffer, recipient: Buffer): FileKeys {
  const secret = Buffer.concat([shared, common]);
  const salt = Buffer.concat([ephemeral, recipient]);
  const part = (use: string) => Buffer.from(hkdfSync("sha256", secret, salt, `k8sd snapshot 1 ${use}`, partBytes));
  return { header: part("header"), content: part("content") };
}

function parseKey(text: string): { readonly privateKey: KeyObject; readonly common: Buffer } {
  const [raw, common] = parse(text, keyPrefix, "is not a snapshot key", "Give the file that 'k8s snapshot key' wrote.");
  const der = Buffer.concat([privateHead, raw]);
  return { privateKey: createPrivateKey({ key: der, format: "der", type: "pkcs8" }), common };
}

function parseLock(text: string): { readonly recipient: Buffer; readonly common: Buffer } {
  const [recipient, common] = parse(
    text,
    lockPrefix,
    "is not a snapshot lock",
    "Create a key with 'k8s snapshot key'.",
  );
  return { recipient, common };
}

function parse(text: string, prefix: string, what: string, remedy: string): readonly [Buffer, Buffer] {
  const line = text
    .split("\n")
    .map((each) => each.trim())
    .find((each) => each.startsWith(prefix));
  const bytes = Buffer.from(line?.slice(prefix.length) ?? "", "base64url");
  if (bytes.length !== 2 * partBytes + checkBytes || !equalBytes(bytes.subarray(2 * partBytes), check(bytes))) {
    throw new AppError("invalid", `cannot use the key: the text ${what}`, { field: "--key-file", remedy });
  }
  return [bytes.subarray(0, partBytes), bytes.subarray(partBytes, 2 * partBytes)];
}

const checkBytes = 4;

/** Detects typing errors. */
function check(bytes: Buffer): Buffer {
  return createHash("sha256")
    .update(bytes.subarray(0, 2 * partBytes))
    .digest()
    .subarray(0, checkBytes);
}

function join(prefix: string, first: Buffer, second: Buffer): string {
  const bytes = Buffer.concat([first, second]);
  return prefix + Buffer.concat([bytes, check(bytes)]).toString("base64url");
}

function rawPublic(key: KeyObject): Buffer {
  return key.export({ format: "der", type: "spki" }).subarray(publicHead.length);
}

function privateBytes(key: KeyObject): Buffer {
  return key.export({ format: "der", type: "pkcs8" }).subarray(privateHead.length);
}

function publicKeyOf(raw: Buffer): KeyObject {
  return createPublicKey({ key: Buffer.concat([publicHead, raw]), format: "der", type: "spki" });
}
