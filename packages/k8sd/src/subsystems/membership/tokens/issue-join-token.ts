import { randomBytes } from "node:crypto";
import type { Datastore } from "@k8sd/datastore/client/datastore.ts";
import { AppError } from "@k8sd/lib/app-error.ts";
import { parseCidr } from "@k8sd/lib/ip.ts";
import type { Role } from "../../../core/components/component.ts";
import { revokeJoinToken, revokeJoinTokens } from "../../../core/ledger/revoke-join-tokens.ts";
import { createLedgerStore, type Guard, untilSwapped, type Write } from "../../../core/ledger/store.ts";
import {
  hashOfSecret,
  idOfHash,
  type JoinTokenRecord,
  refusal,
  type StoredToken,
  type TokenClaim,
  tokenKey,
  tokenNameKey,
  tokenState,
  tokensPrefix,
} from "../../../core/ledger/token-rules.ts";
import type { Audit } from "../../../core/node-db/audit.ts";
import type { Actor } from "../../../core/node-db/record-audit.ts";
import { constantTimeEqual } from "../../../core/pki/fingerprint.ts";
import type { Seal } from "../../../core/secrets/seal.ts";
import type { Throttle } from "./throttle.ts";

export interface TokenOrder {
  readonly role: Role;
  /** A normalized node name. "": any name, only for workers. */
  readonly name: string;
  /** 0: 24 hours. */
  readonly ttlMs: number;
  /** Number of nodes that may join with it; more than one only for workers of any name. */
  readonly uses: number;
  /** Networks that the node may join from; none: any. */
  readonly cidrs: readonly string[];
  /** See `JoinTokenRecord`. */
  readonly invitedBy?: string;
}

export interface IssuedToken {
  readonly secret: string;
  readonly token: JoinTokenRecord;
}

export interface JoinTokens {
  /**
   * Another request for the same control plane returns the same secret while the token is valid, and changes its lifetime and
   * networks. For workers, every request creates a new token.
   */
  create(order: TokenOrder, caller: Actor, signal: AbortSignal): Promise<IssuedToken>;
  /** Oldest first. */
  list(signal: AbortSignal): Promise<readonly JoinTokenRecord[]>;
  /** Takes effect immediately, also for nodes that are joining. Idempotent. */
  revoke(id: string, caller: Actor, signal: AbortSignal): Promise<void>;
  /** Revokes the tokens that a control plane gave out for tokens of `k8s add-node`. */
  revokeInvited(nodeId: string, caller: Actor, signal: AbortSignal): Promise<void>;
  /** Returns the token with this secret, in any state. A source that presents too many wrong secrets is throttled. */
  find(secret: string, source: string, signal: AbortSignal): Promise<StoredToken>;
  /** Returns the token if this node may join with it now. Changes nothing. */
  check(secret: string, claim: TokenClaim, signal: AbortSignal): Promise<JoinTokenRecord | undefined>;
}

export interface JoinTokensDeps {
  readonly datastore: Pick<Datastore, "range" | "txn">;
  readonly seal: Pick<Seal, "derive">;
  readonly audit: Audit;
  readonly throttle: Throttle;
  readonly now: () => number;
}

const defaultTtlMs = 86_400_000;
const maxTtlMs = 10 * 365 * 86_400_000;
const maxUses = 1_000;
const maxCidrs = 32;
/** More than any cluster needs. Prevents a client in a loop from filling the datastore. */
const maxTokens = 4_096;
/** The longest secret has 64 characters. */
const maxSecretLength = 256;

export function createJoinTokens(deps: JoinTokensDeps): JoinTokens {
  const { seal, audit, throttle, now } = deps;
  const store = createLedgerStore(deps.datastore);

  function secretOf({ role, nonce }: Pick<JoinTokenRecord, "role" | "nonce">): string {
    const derived = seal.derive(JSON.stringify(["join-token", role, nonce]));
    return role === "worker" ? `worker::${derived.slice(0, 40)}` : derived;
  }

  function issue(order: TokenOrder): IssuedToken {
    const { role, name, uses, cidrs, ttlMs } = order;
    const nonce = randomBytes(32).toString("hex");
    const secret = secretOf({ role, nonce });
    const hash = hashOfSecret(secret);
    const createdAt = now();
    const id = idOfHash(hash);
    const expiresAt = createdAt + ttlMs;
    return { secret, token: { id, hash, nonce, role, name, cidrs, uses, used: 0, holds: {}, createdAt, expiresAt } };
  }

  /** The existing valid token of a control plane, with the lifetime and networks of the new request. */
  async function renewed(id: string, order: TokenOrder, signal: AbortSignal) {
    const seen = await store.read<JoinTokenRecord>(tokenKey(id), signal);
    if (seen === undefined || tokenState(seen.value, now()) !== "valid") return undefined;
    const secret = secretOf(seen.value);
    // After a rotation of the seal key, the secret cannot be derived any more.
    if (!constantTimeEqual(hashOfSecret(secret), seen.value.hash)) return undefined;
    const token = { ...seen.value, cidrs: order.cidrs, expiresAt: now() + order.ttlMs };
    return { secret, token, guard: { key: tokenKey(id), seen } };
  }

  async function create(order: TokenOrder, signal: AbortSignal): Promise<IssuedToken | undefined> {
    const named = order.role === "control-plane";
    const nameKey = tokenNameKey(order.name);
    const index = named ? await store.read<string>(nameKey, signal) : undefined;
    const known = index && (await renewed(index.value, order, signal));
    const { secret, token: issued } = known ?? issue(order);
    const token = order.invitedBy === undefined ? issued : { ...issued, invitedBy: order.invitedBy };
    const guards: Guard[] = [known?.guard ?? { key: tokenKey(token.id), seen: undefined }];
    const writes: Write[] = [{ key: tokenKey(token.id), value: token }];
    if (named) {
      guards.push({ key: nameKey, seen: index });
      writes.push({ key: nameKey, value: token.id });
    }
    return (await store.swap(guards, writes, signal)) === undefined ? undefined : { secret, token };
  }

  async function find(secret: string, source: string, signal: AbortSignal): Promise<StoredToken> {
    const waitMs = throttle.wait(source);
    if (waitMs > 0) {
      throw new AppError("unauthorized", `too many invalid tokens from ${source}`, {
        remedy: `Try again in ${Math.ceil(waitMs / 1_000)} s.`,
        retryable: true,
      });
    }
    const hash = hashOfSecret(secret.slice(0, maxSecretLength));
    const seen = await store.read<JoinTokenRecord>(tokenKey(idOfHash(hash)), signal);
    if (seen !== undefined && constantTimeEqual(seen.value.hash, hash)) return seen;
    throttle.failed(source);
    audit.record({ actor: "unknown", action: "join-token.find", outcome: "no such token", details: { source } });
    throw new AppError("unauthorized", "invalid token", {
      remedy: "Create a new one with 'k8s get-join-token' on a control plane.",
    });
  }

  function auditRevocation(id: string, { actor, source }: Actor): void {
    audit.record({ actor, action: "join-token.revoke", outcome: "ok", details: { source, id } });
  }

  return {
    create: async (wanted, caller, signal) => {
      const order = checked(wanted);
      const known = await store.keys(tokensPrefix, signal);
      if (known.length >= maxTokens) {
        throw new AppError("conflict", `cannot create a join token: there are ${maxTokens} already`, {
          remedy: "List them with 'k8s tokens' and revoke unused ones with 'k8s revoke-token ID'.",
        });
      }
      const issued = await untilSwapped("create a join token", signal, (abort) => create(order, abort));
      const { id, role, name, uses, expiresAt } = issued.token;
      audit.record({
        actor: caller.actor,
        action: "join-token.create",
        outcome: "ok",
        details: { source: caller.source, id, role, name, uses, expires: new Date(expiresAt).toISOString() },
      });
      return issued;
    },

    list: async (signal) => {
      const tokens = await store.list<JoinTokenRecord>(tokensPrefix, signal);
      return tokens.map(({ value }) => value).sort((a, b) => a.createdAt - b.createdAt);
    },

    revoke: async (id, caller, signal) => {
      if (!/^[\da-f]{12}$/.test(id) || !(await revokeJoinToken(store, id, now(), signal))) {
        throw new AppError("not-found", `cannot revoke join token ${JSON.stringify(id)}: there is none with this ID`, {
          remedy: "'k8s tokens' lists all of them.",
        });
      }
      auditRevocation(id, caller);
    },

    revokeInvited: async (nodeId, caller, signal) => {
      const ids = await revokeJoinTokens(store, now(), signal, ({ invitedBy }) => invitedBy === nodeId);
      for (const id of ids) auditRevocation(id, caller);
    },

    find,

    check: async (secret, claim, signal) => {
      const { value } = await find(secret, claim.source, signal);
      return refusal(value, claim, now()) === undefined ? value : undefined;
    },
  };
}

/** Validates an order and fills in its defaults. */
function checked(order: TokenOrder): TokenOrder {
  const invalid = (field: string, reason: string, remedy: string) =>
    new AppError("invalid", `cannot create a join token: ${reason}`, { field, remedy });
  if (order.role === "control-plane" && order.name === "") {
    throw invalid("name", "a node name is required for control-plane nodes", "Give the name that the node will have.");
  }
  if (!Number.isInteger(order.uses) || order.uses < 1 || order.uses > maxUses) {
    throw invalid("uses", `uses must be between 1 and ${maxUses}`, "For more nodes create more tokens.");
  }
  if (order.uses > 1 && (order.role !== "worker" || order.name !== "")) {
    const remedy = "Create one for a worker without a name, or one token for each node.";
    throw invalid("uses", "uses can only be more than 1 for workers of any name", remedy);
  }
  const wrong = order.cidrs.find((cidr) => parseCidr(cidr) === undefined);
  if (wrong !== undefined) {
    const reason = `cidrs contains ${JSON.stringify(wrong)}, which is not a CIDR`;
    throw invalid("cidrs", reason, "Give networks such as 10.0.0.0/24, and a single address as 10.0.0.5/32.");
  }
  if (order.cidrs.length > maxCidrs) {
    throw invalid("cidrs", `cidrs can contain at most ${maxCidrs} networks`, "Give wider networks.");
  }
  if (order.ttlMs > maxTtlMs) {
    throw invalid("ttl", "ttl can be at most ten years", "Give a shorter one; a new token can be created at any time.");
  }
  return { ...order, ttlMs: order.ttlMs === 0 ? defaultTtlMs : order.ttlMs };
}
