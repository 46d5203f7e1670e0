import { createHash } from "node:crypto";
import { readTextIfThere } from "@k8sd/lib/read-file.ts";
import type { Core } from "../../core/core.ts";
import type { Gatekeeper } from "../../core/http/gatekeeper.ts";
import { revoking } from "../../core/ledger/revocations.ts";
import type { LedgerStore } from "../../core/ledger/store.ts";
import { createLedgerStore } from "../../core/ledger/store.ts";
import type { Actor } from "../../core/node-db/record-audit.ts";
import type { AuthTokens, TokenUser } from "./auth-tokens.ts";
import { createAuthTokens } from "./auth-tokens.ts";

export interface AuthApi extends Pick<Gatekeeper, "headerTokenHash" | "checkToken"> {
  /** Returns the same token for the same user and groups. */
  createToken(user: TokenUser, signal: AbortSignal, caller: Actor): Promise<string>;
  /** Succeeds for an unknown token. */
  revokeToken(token: string, signal: AbortSignal, caller: Actor): Promise<void>;
  /** @returns their number */
  revokeAllTokens(store: LedgerStore, signal: AbortSignal): Promise<number>;
  setCapiAuthToken(token: string, signal: AbortSignal, caller: Actor): Promise<void>;
  /** @returns false when none was set */
  revokeCapiAuthToken(store: LedgerStore, signal: AbortSignal): Promise<boolean>;
  /** True when the ID belongs to a known member, also during its join or removal. */
  isMember(id: string): boolean;
}

const capiTokenKey = "k8sd/tokens/capi";

const sha256 = (text: string): Buffer => createHash("sha256").update(text).digest();

export function createAuthApi(
  deps: Pick<Core, "audit" | "connections" | "members" | "now" | "paths" | "seal">,
): AuthApi {
  const records = async (): Promise<LedgerStore> => createLedgerStore(await deps.connections().datastore());
  const tokens = async (): Promise<AuthTokens> => createAuthTokens(await records(), await deps.seal(), deps.now);
  const audit = (action: string, { actor, source }: Actor, user?: TokenUser): void => {
    const details = { source, ...(user && { username: user.username, groups: user.groups.join(", ") }) };
    deps.audit.record({ actor, action, outcome: "ok", details });
  };
  return {
    createToken: async (user, signal, caller) =>
      (await tokens()).create(user, signal, () => audit("auth-token.create", caller, user)),
    async revokeToken(token, signal, caller) {
      const user = await (await tokens()).revoke(token, signal);
      if (user !== undefined) audit("auth-token.revoke", caller, user);
    },
    revokeAllTokens: async (store, signal) => createAuthTokens(store, await deps.seal(), deps.now).revokeAll(signal),
    checkToken: async (token, signal) => (await tokens()).check(token, signal),

    async setCapiAuthToken(token, signal, caller) {
      // Only the hash is stored, because the token is compared and never shown.
      const value = { sha256: sha256(token).toString("hex") };
      await (await records()).write(revoking({ key: capiTokenKey, value }, deps.now()), signal);
      audit("capi-token.set", caller);
    },

    async revokeCapiAuthToken(store, signal) {
      if ((await store.read(capiTokenKey, signal)) === undefined) return false;
      await store.write(revoking({ key: capiTokenKey, value: undefined }, deps.now()), signal);
      return true;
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
