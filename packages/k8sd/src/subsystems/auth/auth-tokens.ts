import { createHash } from "node:crypto";
import { AppError } from "@k8sd/lib/app-error.ts";
import type { LedgerStore } from "../../core/ledger/store.ts";
import type { Seal } from "../../core/secrets/seal.ts";

export interface TokenUser {
  readonly username: string;
  readonly groups: readonly string[];
}

interface TokenRecord extends TokenUser {
  /** Number of tokens that this user with these groups has had, so that a revoked token is never issued again. */
  readonly generation: number;
}

interface UserRecord {
  readonly generation: number;
  readonly revoked: boolean;
}

const prefix = "token::";
const tokens = "k8sd/auth-tokens/by-hash/";
const users = "k8sd/auth-tokens/by-user/";

export interface AuthTokens {
  /** Returns the same token for the same user and groups until it is revoked. */
  create(user: TokenUser, signal: AbortSignal): Promise<string>;
  revoke(token: string, signal: AbortSignal): Promise<void>;
  check(token: string, signal: AbortSignal): Promise<TokenUser | undefined>;
}

/** Tokens for kube-apiserver's webhook. They are derived from the seal key, and the datastore contains only their hashes. */
export function createAuthTokens(store: Pick<LedgerStore, "read" | "write">, seal: Seal): AuthTokens {
  const hashKey = (token: string): string => tokens + createHash("sha256").update(token).digest("hex");
  const userKey = (user: TokenUser): string =>
    users +
    createHash("sha256")
      .update(JSON.stringify([user.username, user.groups]))
      .digest("hex");
  const tokenOf = (user: TokenUser, generation: number): string =>
    prefix + seal.derive(JSON.stringify(["auth-token", user.username, user.groups, generation])).slice(0, 40);

  return {
    create: async (wanted, signal) => {
      const user = checked(wanted);
      const known = (await store.read<UserRecord>(userKey(user), signal))?.value;
      const generation = known === undefined ? 1 : known.generation + (known.revoked ? 1 : 0);
      const token = tokenOf(user, generation);
      await store.write(
        [
          { key: userKey(user), value: { generation, revoked: false } satisfies UserRecord },
          { key: hashKey(token), value: { ...user, generation } satisfies TokenRecord },
        ],
        signal,
      );
      return token;
    },
    revoke: async (token, signal) => {
      if (token === "") throw new AppError("invalid", "token cannot be empty", { field: "token" });
      const record = (await store.read<TokenRecord>(hashKey(token), signal))?.value;
      if (record === undefined) return;
      await store.write(
        [
          { key: userKey(record), value: { generation: record.generation, revoked: true } satisfies UserRecord },
          { key: hashKey(token), value: undefined },
        ],
        signal,
      );
    },
    check: async (token, signal) => {
      if (!token.startsWith(prefix)) return undefined;
      const record = (await store.read<TokenRecord>(hashKey(token), signal))?.value;
      return record && { username: record.username, groups: record.groups };
    },
  };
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
