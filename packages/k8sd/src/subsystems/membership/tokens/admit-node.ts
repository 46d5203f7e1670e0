import type { Datastore } from "@k8sd/datastore/client/datastore.ts";
import { normalizeAddress } from "@k8sd/lib/address.ts";
import { AppError } from "@k8sd/lib/app-error.ts";
import type { Exclusive } from "@k8sd/lib/exclusive.ts";
import { timeText } from "@k8sd/lib/time-text.ts";
import type { ClusterConfig } from "../../../core/config/types.ts";
import { natAddresses } from "../../../core/ledger/behind-nat.ts";
import { podCidrsOf } from "../../../core/ledger/member-facts.ts";
import { lowestFree, podSubnetCount } from "../../../core/ledger/pod-subnets.ts";
import {
  type Claim,
  configKey,
  type MemberRecord,
  memberKey,
  nameKey,
  podSubnetsPrefix,
  type StoredMember,
} from "../../../core/ledger/records.ts";
import { createLedgerStore, type Stored, untilSwapped } from "../../../core/ledger/store.ts";
import {
  hasFreeUse,
  type JoinTokenRecord,
  refusal,
  type StoredToken,
  staleHolds,
  tokenKey,
  withHold,
  withoutHold,
} from "../../../core/ledger/token-rules.ts";
import { moved } from "../../../core/ledger/transitions.ts";
import { type Contact, type ContactOf, replaceRemedy } from "../../../core/mesh/contact.ts";
import type { Audit } from "../../../core/node-db/audit.ts";
import { releaseReservation } from "./end-unfinished-join.ts";
import type { JoinTokens } from "./issue-join-token.ts";
import { asClaimed, reservationFor } from "./reservation-writes.ts";

export interface Reservation {
  /** Already `active` when an earlier attempt of this node succeeded. */
  readonly member: MemberRecord;
  /** The node must renew the reservation before this time; undefined when it is a member already. */
  readonly heldUntil: number | undefined;
}

/**
 * Adds a node to the ledger. Token, name and Pod subnet are reserved in one transaction, and every step is idempotent.
 *
 *   reserve ─► begin ─► commit          one use of the token is spent
 *      └─────────┴─────► release        everything is free again, as after the reservation expires
 */
export interface Admission {
  reserve(claim: Claim, signal: AbortSignal): Promise<Reservation>;
  /** The node has its certificates and starts to set itself up. */
  begin(nodeId: string, signal: AbortSignal): Promise<Reservation>;
  /** Extends the reservation of a node that is still joining. */
  renew(nodeId: string, signal: AbortSignal): Promise<Reservation>;
  commit(nodeId: string, signal: AbortSignal): Promise<MemberRecord>;
  /**
   * For a node that has undone its join.
   * @param heldUntil of a reservation, to keep a later one of the same node
   */
  release(nodeId: string, signal: AbortSignal, heldUntil?: number): Promise<void>;
}

export interface AdmissionOptions {
  /** A reservation expires after this time without a renewal. */
  readonly holdMs: number;
}

/** Longer than any step of a join, and short enough for a user who wants to try again. */
export const defaultHoldMs = 600_000;

export interface AdmissionDeps {
  readonly datastore: Pick<Datastore, "range" | "txn">;
  readonly tokens: Pick<JoinTokens, "find">;
  /** Runs reservations through this node one after the other, so that they only conflict with those of other control planes. */
  readonly turns: Exclusive;
  readonly audit: Audit;
  readonly contact: ContactOf;
  readonly now: () => number;
}

export function createAdmission({ holdMs }: AdmissionOptions, deps: AdmissionDeps): Admission {
  const { tokens, turns, audit, now } = deps;
  const store = createLedgerStore(deps.datastore);

  const refuse = (claim: Claim, reason: string, details: { remedy?: string; retryable?: boolean } = {}): never => {
    record("reserve", claim.nodeId, reason, { name: claim.name, source: claim.source });
    throw new AppError("conflict", `cannot join as ${claim.name}: ${reason}`, details);
  };
  const record = (action: string, nodeId: string, outcome: string, details: Record<string, string>): void => {
    audit.record({ actor: `node ${nodeId}`, action: `join-token.${action}`, outcome, details });
  };

  async function reserve(claim: Claim, signal: AbortSignal): Promise<Reservation | undefined> {
    const found = await tokens.find(claim.secret, claim.source, signal);
    const { id } = found.value;
    const keys = [memberKey(claim.nodeId), nameKey(claim.name), tokenKey(id), configKey];
    const [member, owner, token, config] = (await store.readAll(keys, signal)) as [
      Stored<StoredMember> | undefined,
      Stored<string> | undefined,
      StoredToken | undefined,
      Stored<ClusterConfig> | undefined,
    ];
    if (token === undefined) return undefined;
    const placed = (at: Pick<StoredMember, "podSubnetIndex">): Claim =>
      claim.behindNat && config
        ? { ...claim, ...natAddresses(podCidrsOf(config.value, at), claim.k8sdAddress) }
        : claim;
    if (member !== undefined && member.value.state !== "removed") {
      return reserveAgain(placed(member.value), member, token, signal);
    }
    const reason = refusal(token.value, claim, now());
    if (reason !== undefined) return refuse(claim, reason);
    if (!hasFreeUse(token.value)) {
      if (await endStaleHolds(token.value, signal)) return undefined;
      return refuse(claim, "another node is joining with this token", {
        remedy: "Wait until it has joined or its join has ended, or create another token.",
        retryable: true,
      });
    }
    if (owner !== undefined) return takenName(claim, owner.value, signal);
    const index = await freeSubnet(config?.value, signal);
    if (index === undefined) {
      return refuse(claim, "pod-cidr has no free subnet for another node", {
        remedy: "Remove a node; a wider pod-cidr can only be given to a new cluster.",
      });
    }
    const at = now();
    const heldUntil = at + holdMs;
    const reservation = reservationFor(placed({ podSubnetIndex: index }), {
      before: member,
      token,
      podSubnetIndex: index,
      at,
      heldUntil,
    });
    const revision = await store.swap(reservation.guards, reservation.writes, signal);
    if (revision === undefined) return undefined;
    record("reserve", claim.nodeId, "ok", { id, name: claim.name, source: claim.source });
    return { member: { ...reservation.member, revision }, heldUntil };
  }

  /** For a node with a record: it lost an answer, resumes after a crash, or joins again. */
  async function reserveAgain(
    claim: Claim,
    seen: Stored<StoredMember>,
    token: StoredToken,
    signal: AbortSignal,
  ): Promise<Reservation | undefined> {
    const member = seen.value;
    if (member.publicKeyFingerprint !== claim.publicKeyFingerprint) {
      return refuse(claim, "its ID belongs to another node");
    }
    if (member.state === "leaving") {
      return refuse(claim, "the node is being removed", {
        remedy: "Try again when 'k8s status --nodes' no longer shows it.",
        retryable: true,
      });
    }
    if (member.state === "active" && isElsewhere(member, claim) && deps.contact(member.id) === "answers") {
      return refuse(
        claim,
        `this machine is a copy of ${member.name}, which answers at ${member.addresses.join(", ")}`,
        {
          remedy: copyRemedy,
        },
      );
    }
    const isSame = member.name === claim.name && member.role === claim.role;
    if (!isSame || member.token !== token.value.id) {
      if (member.state === "active") {
        return refuse(claim, `the node is a member already, with the name ${member.name}`, {
          remedy: `Remove it with 'k8s remove-node ${member.name}', then join again.`,
        });
      }
      const reason = refusal(token.value, claim, now());
      if (reason !== undefined) return refuse(claim, reason);
      if (isElsewhere(member, claim) && (await isHeld(member, signal))) {
        return refuse(
          claim,
          `this machine is a copy of ${member.name}, which joins from ${member.addresses.join(", ")}`,
          {
            remedy: copyRemedy,
          },
        );
      }
      // The earlier attempt must not block the new one.
      await releaseReservation(store, { nodeId: claim.nodeId, why: "released", at: now() }, signal);
      return undefined;
    }
    if (token.value.revokedAt !== undefined) return refuse(claim, "the token was revoked");
    const next = asClaimed(member, claim);
    if (member.state !== "active") return hold(seen, token, next, signal);
    if (next === member) return { member: { ...member, revision: seen.revision }, heldUntil: undefined };
    const key = memberKey(member.id);
    const guards = [
      { key, seen },
      { key: tokenKey(token.value.id), seen: token },
    ];
    const revision = await store.swap(guards, [{ key, value: next }], signal);
    if (revision === undefined) return undefined;
    const details = { from: member.addresses.join(", "), to: next.addresses.join(", "), source: claim.source };
    audit.record({ actor: `node ${member.id}`, action: "member.move", outcome: "ok", details });
    return { member: { ...next, revision }, heldUntil: undefined };
  }

  /** True while a node that joins renews its reservation. */
  async function isHeld({ id, token }: StoredMember, signal: AbortSignal): Promise<boolean> {
    if (token === undefined) return false;
    const record = await store.read<JoinTokenRecord>(tokenKey(token), signal);
    return record !== undefined && id in record.value.holds && !staleHolds(record.value, now()).includes(id);
  }

  async function hold(
    seen: Stored<StoredMember>,
    token: StoredToken,
    next: StoredMember,
    signal: AbortSignal,
  ): Promise<Reservation | undefined> {
    const heldUntil = now() + holdMs;
    const [member, held] = [memberKey(next.id), tokenKey(token.value.id)];
    const revision = await store.swap(
      [
        { key: member, seen },
        { key: held, seen: token },
      ],
      [
        ...(next === seen.value ? [] : [{ key: member, value: next }]),
        { key: held, value: withHold(token.value, next.id, heldUntil) },
      ],
      signal,
    );
    if (revision === undefined) return undefined;
    return { member: { ...next, revision: next === seen.value ? seen.revision : revision }, heldUntil };
  }

  async function takenName(claim: Claim, ownerId: string, signal: AbortSignal): Promise<undefined> {
    const owner = await store.read<StoredMember>(memberKey(ownerId), signal);
    const token = owner?.value.token && (await store.read<JoinTokenRecord>(tokenKey(owner.value.token), signal));
    if (owner === undefined) return undefined;
    if (token && staleHolds(token.value, now()).includes(ownerId)) {
      await releaseReservation(store, { nodeId: ownerId, why: "expired", at: now() }, signal);
      record("expire", ownerId, "ok", { name: claim.name });
      // A node that began to set itself up keeps its name until it is cleaned up.
      if (owner.value.state === "reserved") return undefined;
    }
    switch (owner.value.state) {
      case "reserved":
      case "joining":
        return refuse(claim, "a node with this name is joining already", {
          remedy: "Wait until it has joined or its join has ended, or join with another --name.",
          retryable: true,
        });
      case "leaving":
        return refuse(claim, "a node with this name is being removed", {
          remedy: "Try again when 'k8s status --nodes' no longer shows it, or join with another --name.",
          retryable: true,
        });
      default:
        return refuse(claim, "a node with this name is a member already", {
          remedy:
            replaceRemedy(claim.name, contactFrom(owner.value, claim), "join again with the same token") ??
            "Join with another --name.",
        });
    }
  }

  /** The machine at the member's address now has another key, so the member is gone, even if it was heard a moment ago. */
  function contactFrom(owner: StoredMember, { source }: Claim): Contact {
    const contact = deps.contact(owner.id);
    if (typeof contact !== "string" || !owner.addresses.includes(normalizeAddress(source))) return contact;
    return { silentSince: timeText(now()) };
  }

  async function endStaleHolds(token: JoinTokenRecord, signal: AbortSignal): Promise<boolean> {
    const nodes = staleHolds(token, now());
    for (const nodeId of nodes) {
      await releaseReservation(store, { nodeId, why: "expired", at: now(), token: token.id }, signal);
      record("expire", nodeId, "ok", { id: token.id });
    }
    return nodes.length > 0;
  }

  async function freeSubnet(config: ClusterConfig | undefined, signal: AbortSignal): Promise<number | undefined> {
    const taken = await store.keys(podSubnetsPrefix, signal);
    const limit = podSubnetCount(config ?? { network: {} });
    return lowestFree(
      taken.map((key) => Number(key.slice(podSubnetsPrefix.length))),
      limit,
    );
  }

  /** Reads a joining member and its token. */
  async function joiner(nodeId: string, signal: AbortSignal) {
    const member = await store.read<StoredMember>(memberKey(nodeId), signal);
    const gone = (reason: string) =>
      new AppError("conflict", `cannot continue the join of ${member?.value.name ?? nodeId}: ${reason}`, {
        remedy: "Start again with 'k8s join-cluster'.",
      });
    if (member === undefined || member.value.state === "removed" || member.value.state === "leaving") {
      throw gone("its reservation has expired");
    }
    const { token: id = "" } = member.value;
    if (member.value.state === "active") return { member, token: undefined };
    const token = await store.read<JoinTokenRecord>(tokenKey(id), signal);
    if (token === undefined || token.value.revokedAt !== undefined) throw gone("its token was revoked");
    return { member, token };
  }

  async function renew(nodeId: string, begin: boolean, signal: AbortSignal): Promise<Reservation> {
    return untilSwapped("continue a join", signal, async (abort) => {
      const { member, token } = await joiner(nodeId, abort);
      const { value, revision } = member;
      if (token === undefined) return { member: { ...value, revision }, heldUntil: undefined };
      const next = begin && value.state === "reserved" ? moved(value, "joining", now()) : value;
      return hold(member, token, next, abort);
    });
  }

  return {
    reserve: (claim, signal) =>
      turns.run("reserve", signal, () =>
        untilSwapped("reserve a membership", signal, (abort) => reserve(claim, abort)),
      ),
    begin: (nodeId, signal) => renew(nodeId, true, signal),
    renew: (nodeId, signal) => renew(nodeId, false, signal),

    commit: async (nodeId, signal) =>
      untilSwapped("finish a join", signal, async (abort) => {
        const { member, token } = await joiner(nodeId, abort);
        if (token === undefined) return { ...member.value, revision: member.revision };
        const next = moved(member.value, "active", now());
        const spent = { ...withoutHold(token.value, nodeId), used: token.value.used + 1 };
        const [key, held] = [memberKey(nodeId), tokenKey(token.value.id)];
        const revision = await store.swap(
          [
            { key, seen: member },
            { key: held, seen: token },
          ],
          [
            { key, value: next },
            { key: held, value: spent },
          ],
          abort,
        );
        if (revision === undefined) return undefined;
        record("commit", nodeId, "ok", { id: token.value.id, name: next.name });
        return { ...next, revision };
      }),

    release: async (nodeId, signal, heldUntil) => {
      const only = heldUntil === undefined ? {} : { heldUntil };
      const released = await releaseReservation(store, { nodeId, why: "released", at: now(), ...only }, signal);
      if (released) record("release", nodeId, "ok", {});
    },
  };
}

/** A node that joins again has its address still, unless its machine has moved. */
function isElsewhere(member: StoredMember, { addresses }: Claim): boolean {
  return !member.addresses.some((address) => addresses.includes(address));
}

/** k8sd makes a new key when the machine's ID has changed. */
const copyRemedy =
  "Give this machine an ID of its own with 'rm -f /etc/machine-id /var/lib/dbus/machine-id && systemd-machine-id-setup', restart k8sd, then join again.";
