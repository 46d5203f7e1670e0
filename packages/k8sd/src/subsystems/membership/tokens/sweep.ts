import type { Datastore } from "@k8sd/datastore/client/datastore.ts";
import { memberKey, membersPrefix, type StoredMember } from "../../../core/ledger/records.ts";
import { createLedgerStore, type Guard, type Write } from "../../../core/ledger/store.ts";
import {
  endedAt,
  type JoinTokenRecord,
  type StoredToken,
  staleHolds,
  tokenKey,
  tokenNameKey,
  tokensPrefix,
} from "../../../core/ledger/token-rules.ts";
import type { Audit } from "../../../core/node-db/audit.ts";
import { releaseReservation } from "./end-unfinished-join.ts";

export interface SweepDeps {
  readonly datastore: Pick<Datastore, "range" | "txn">;
  readonly audit: Audit;
  readonly now: () => number;
}

export interface Swept {
  readonly holds: number;
  readonly tokens: number;
  readonly tombstones: number;
}

/** Ended tokens are listed for another day, so that users can see their state. */
const keepTokensMs = 86_400_000;
/** A removed node that returns within a month learns that it was removed. */
const keepTombstonesMs = 30 * 86_400_000;

/** Releases expired reservations and deletes old tokens and tombstones. Control planes may run it at the same time. */
export async function sweepTokens(deps: SweepDeps, signal: AbortSignal): Promise<Swept> {
  const store = createLedgerStore(deps.datastore);
  const swept = { holds: 0, tokens: 0, tombstones: 0 };
  const at = deps.now();
  for (const { value: token } of await store.list<JoinTokenRecord>(tokensPrefix, signal)) {
    for (const nodeId of staleHolds(token, at)) {
      if (!(await releaseReservation(store, { nodeId, why: "expired", at, token: token.id }, signal))) continue;
      swept.holds += 1;
      const details = { id: token.id };
      deps.audit.record({ actor: `node ${nodeId}`, action: "join-token.expire", outcome: "ok", details });
    }
  }
  for (const seen of await store.list<JoinTokenRecord>(tokensPrefix, signal)) {
    const ended = endedAt(seen.value, at);
    if (ended === undefined || ended + keepTokensMs > at || Object.keys(seen.value.holds).length > 0) continue;
    if (await forget(seen)) swept.tokens += 1;
  }
  for (const seen of await store.list<StoredMember>(membersPrefix, signal)) {
    const { id, state, changedAt } = seen.value;
    if (state !== "removed" || changedAt + keepTombstonesMs > at) continue;
    const key = memberKey(id);
    if ((await store.swap([{ key, seen }], [{ key, value: undefined }], signal)) !== undefined) swept.tombstones += 1;
  }
  return swept;

  async function forget(seen: StoredToken): Promise<boolean> {
    const { id, role, name } = seen.value;
    const guards: Guard[] = [{ key: tokenKey(id), seen }];
    const writes: Write[] = [{ key: tokenKey(id), value: undefined }];
    if (role === "control-plane") {
      const key = tokenNameKey(name);
      const index = await store.read<string>(key, signal);
      // The name may belong to a newer token.
      if (index?.value === id) {
        guards.push({ key, seen: index });
        writes.push({ key, value: undefined });
      }
    }
    return (await store.swap(guards, writes, signal)) !== undefined;
  }
}
