import { whileUnchanged } from "../../../core/ledger/guarded-store.ts";
import { revokeJoinTokens } from "../../../core/ledger/revoke-join-tokens.ts";
import { createLedgerStore, type Guard } from "../../../core/ledger/store.ts";
import type { NodeContext } from "../../../core/node/context.ts";
import { systemActor } from "../../../core/node-db/record-audit.ts";
import type { AuthApi } from "../../auth/api.ts";

export interface RevocationDeps extends Pick<NodeContext, "audit" | "connections" | "now"> {
  readonly auth: Pick<AuthApi, "revokeAllTokens" | "revokeCapiAuthToken">;
}

/**
 * Revokes all join tokens, API tokens and the token of Cluster API while the guard holds, so that a slow control plane spares those
 * that were created after another one completed the step.
 * @returns false when the guard failed
 */
export async function revokeTokens(deps: RevocationDeps, guard: Guard, signal: AbortSignal): Promise<boolean> {
  const ledger = createLedgerStore(await deps.connections().datastore());
  const details = await whileUnchanged(ledger, guard, async (store) => ({
    "join-tokens": (await revokeJoinTokens(store, deps.now(), signal)).length,
    "auth-tokens": await deps.auth.revokeAllTokens(store, signal),
    "capi-tokens": Number(await deps.auth.revokeCapiAuthToken(store, signal)),
  }));
  if (details === undefined) return false;
  deps.audit.record({ actor: systemActor.actor, action: "certificates.revoke-tokens", outcome: "ok", details });
  return true;
}
