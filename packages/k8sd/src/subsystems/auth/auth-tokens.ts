import { createHash, randomBytes, randomUUID } from "node:crypto";
import { AppError } from "@k8sd/lib/app-error.ts";
import { revoking } from "../../core/ledger/revocations.ts";
import { type LedgerStore, untilSwapped } from "../../core/ledger/store.ts";
import type { Seal } from "../../core/secrets/seal.ts";

export interface TokenUser {
  readonly username: string;
  readonly groups: readonly string[];
}

interface TokenRecord extends TokenUser {
  /** Number of tokens that this user with these groups has had; 0 for a token that expires. */
  readonly generation: number;
  /** Milliseconds since the Unix epoch. */
  readonly expires?: number;
}

/** A token without its secret. */
export interface TokenFacts extends TokenRecord {
  /** The beginning of its hash. */
  readonly id: string;
  readonly key: string;
}

interface UserRecord {
  readonly generation: number;
  readonly revoked: boolean;
  /** Makes each token another one, also after a restore has reset the generation. Absent in records of earlier releases. */
  readonly nonce?: string;
}

const prefix = "token::";
/** Earlier releases would not check the expiry, and refuse this prefix. */
const expiringPrefix = "user::";
const tokens = "k8sd/auth-tokens/by-hash/";
const users = "k8sd/auth-tokens/by-user/";

export interface AuthTokens {
  /**
   * Returns the same token for the same user and groups until it is revoked.
   * @param onNew called when the token is a new one
   */
  create(user: TokenUser, signal: AbortSignal, onNew?: () => void): Promise<string>;
  /**
   * Also revokes the other tokens of its user with the same groups, who gets another one after a rotation of the seal key.
   * @returns the user; undefined for an unknown token
   */
  revoke(token: string, signal: AbortSignal): Promise<TokenUser | undefined>;
  /** Returns a new random token that expires. Revoking other tokens of its user does not end it. */
  issue(user: TokenUser, expires: number, signal: AbortSignal): Promise<{ secret: string; facts: TokenFacts }>;
  /** Lists the valid tokens of both kinds. */
  list(signal: AbortSignal): Promise<readonly TokenFacts[]>;
  revokeListed(token: TokenFacts, signal: AbortSignal): Promise<void>;
  /** @returns the number of revoked tokens */
  revokeAll(signal: AbortSignal): Promise<number>;
  check(token: string, signal: AbortSignal): Promise<TokenUser | undefined>;
}

/** Tokens for kube-apiserver's webhook. Those without an expiry are derived from the seal key. The datastore contains only their hashes. */
export function createAuthTokens(store: LedgerStore, seal: Seal, now: () => number): AuthTokens {
  const hashKey = (token: string): string => tokens + createHash("sha256").update(token).digest("hex");
  const userKey = (user: TokenUser): string =>
    users +
    createHash("sha256")
      .update(JSON.stringify([user.username, user.groups]))
      .digest("hex");
  const tokenOf = (user: TokenUser, { generation, nonce }: UserRecord): string => {
    const input = ["auth-token", user.username, user.groups, generation, ...(nonce === undefined ? [] : [nonce])];
    return prefix + seal.derive(JSON.stringify(input)).slice(0, 40);
  };

  async function create(user: TokenUser, signal: AbortSignal, onNew?: () => void): Promise<string | undefined> {
    const key = userKey(user);
    const seen = await store.read<UserRecord>(key, signal);
    const known = seen && tokenOf(user, seen.value);
    if (known !== undefined && (await store.read(hashKey(known), signal)) !== undefined) return known;
    const generation = (seen?.value.generation ?? 0) + 1;
    const value: UserRecord = { generation, revoked: false, nonce: randomUUID() };
    const token = tokenOf(user, value);
    const writes = [
      { key, value },
      { key: hashKey(token), value: { ...user, generation } satisfies TokenRecord },
    ];
    if ((await store.swap([{ key, seen }], writes, signal)) === undefined) return undefined;
    onNew?.();
    return token;
  }

  const isValid = ({ expires }: TokenRecord): boolean => expires === undefined || now() < expires;

  async function listAll(signal: AbortSignal): Promise<readonly TokenFacts[]> {
    const found: TokenFacts[] = [];
    for (const key of await store.keys(tokens, signal)) {
      const record = await store.read<TokenRecord>(key, signal);
      if (record !== undefined) found.push(factsOf(key, record.value));
    }
    return found;
  }

  async function revokeKeys(keys: readonly string[], isMeant: (record: TokenRecord) => boolean, signal: AbortSignal) {
    for (const key of keys) {
      const record = (await store.read<TokenRecord>(key, signal))?.value;
      if (record === undefined || !isMeant(record)) continue;
      if (record.expires !== undefined) {
        await store.write(revoking({ key, value: undefined }, now()), signal);
        continue;
      }
      // Earlier releases derive the next token from this record alone.
      const known = (await store.read<UserRecord>(userKey(record), signal))?.value;
      const value: UserRecord = { generation: known?.generation ?? record.generation, revoked: true };
      await store.write([{ key: userKey(record), value }, ...revoking({ key, value: undefined }, now())], signal);
    }
  }

  return {
    create: async (wanted, signal, onNew) => {
      const user = checked(wanted);
      return untilSwapped("create a token", signal, () => create(user, signal, onNew));
    },
    revoke: async (token, signal) => {
      if (token === "") throw new AppError("invalid", "token cannot be empty", { field: "token" });
      const key = hashKey(token);
      const record = (await store.read<TokenRecord>(key, signal))?.value;
      if (record === undefined) return undefined;
      // This token comes last, so that a repeated call finishes an interrupted one.
      const keys = [...(await store.keys(tokens, signal)).filter((other) => other !== key), key];
      if (record.expires !== undefined) await revokeKeys([key], () => true, signal);
      else await revokeKeys(keys, (other) => other.expires === undefined && userKey(other) === userKey(record), signal);
      return { username: record.username, groups: record.groups };
    },
    issue: async (user, expires, signal) => {
      // Deleting expired tokens here keeps an idle node from looking for them.
      for (const old of await listAll(signal)) {
        if (!isValid(old)) await store.write([{ key: old.key, value: undefined }], signal);
      }
      const secret = expiringPrefix + randomBytes(32).toString("hex");
      const [key, value] = [hashKey(secret), { ...checked(user), generation: 0, expires } satisfies TokenRecord];
      await store.write([{ key, value }], signal);
      return { secret, facts: factsOf(key, value) };
    },
    list: async (signal) => (await listAll(signal)).filter(isValid),
    revokeListed: ({ key }, signal) => revokeKeys([key], () => true, signal),
    revokeAll: async (signal) => {
      const keys = await store.keys(tokens, signal);
      await revokeKeys(keys, () => true, signal);
      return keys.length;
    },
    check: async (token, signal) => {
      if (!token.startsWith(prefix) && !token.startsWith(expiringPrefix)) return undefined;
      const record = (await store.read<TokenRecord>(hashKey(token), signal))?.value;
      return record && isValid(record) ? { username: record.username, groups: record.groups } : undefined;
    },
  };
}

function factsOf(key: string, record: TokenRecord): TokenFacts {
  return { ...record, key, id: key.slice(tokens.length, tokens.length + 12) };
}

function checked(user: TokenUser): TokenUser {
  if (user.username === "") throw new AppError("invalid", "username cannot be empty", { field: "username" });
  const groups = [...user.groups].sort();
  if (groups.includes("")) throw new AppError("invalid", "invalid groups: group cannot be empty", { field: "groups" });
  const twice = groups.find((group, index) => groups[index + 1] === group);
  if (twice !== undefined) {
    throw new AppError("invalid", `invalid groups: duplicate group ${twice}`, { field: "groups" });
  }
  return { username: user.username, groups };
}
