import { createHash } from "node:crypto";
import { readTextIfThere } from "@k8sd/lib/read-file.ts";
import type { Core } from "../../core/core.ts";
import type { Gatekeeper } from "../../core/http/gatekeeper.ts";
import type { LedgerStore } from "../../core/ledger/store.ts";
import { createLedgerStore } from "../../core/ledger/store.ts";
import type { AuthTokens, TokenUser } from "./auth-tokens.ts";
import { createAuthTokens } from "./auth-tokens.ts";

export interface AuthApi extends Pick<Gatekeeper, "headerTokenHash" | "checkToken"> {
  /** Returns the same token for the same user and groups. */
  createToken(user: TokenUser, signal: AbortSignal): Promise<string>;
  /** Succeeds for an unknown token. */
  revokeToken(token: string, signal: AbortSignal): Promise<void>;
  setCapiAuthToken(token: string, signal: AbortSignal): Promise<void>;
  /** True when the ID belongs to a known member, also during its join or removal. */
  isMember(id: string): boolean;
}

const capiTokenKey = "k8sd/tokens/capi";

const sha256 = (text: string): Buffer => createHash("sha256").update(text).digest();

export function createAuthApi(deps: Pick<Core, "connections" | "members" | "paths" | "seal">): AuthApi {
  const records = async (): Promise<LedgerStore> => createLedgerStore(await deps.connections().datastore());
  const tokens = async (): Promise<AuthTokens> => createAuthTokens(await records(), await deps.seal());
  return {
    createToken: async (user, signal) => (await tokens()).create(user, signal),
    revokeToken: async (token, signal) => (await tokens()).revoke(token, signal),
    checkToken: async (token, signal) => (await tokens()).check(token, signal),

    async setCapiAuthToken(token, signal) {
      // Only the hash is stored, because the token is compared and never shown.
      await (await records()).write([{ key: capiTokenKey, value: { sha256: sha256(token).toString("hex") } }], signal);
    },

    async headerTokenHash(header, signal) {
      if (header === "capi-auth-token") {
        const stored = await (await records()).read<{ sha256: string }>(capiTokenKey, signal);
        return stored && Buffer.from(stored.value.sha256, "hex");
      }
      const token = await readTextIfThere(deps.paths.nodeToken);
      return token === undefined ? undefined : sha256(token.trim());
    },

    isMember: (id) => deps.members().some((member) => member.id === id),
  };
}
