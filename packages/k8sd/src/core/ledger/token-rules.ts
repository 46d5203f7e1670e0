import { createHash } from "node:crypto";
import { contains, parseCidr, parseSource } from "@k8sd/lib/ip.ts";
import type { Role } from "../components/component.ts";
import type { Stored } from "./store.ts";

/** A join token in the datastore, without its secret. */
export interface JoinTokenRecord {
  /** The first twelve digits of the hash. Identifies the token, but cannot be used to join. */
  readonly id: string;
  /** SHA-256 of the secret. Needs no salt and no slow hash, because the secret has at least 160 random bits. */
  readonly hash: string;
  /** The secret is derived from this and the seal key. */
  readonly nonce: string;
  readonly role: Role;
  /** "": any node name. */
  readonly name: string;
  /** Networks that the node may join from; none: any. */
  readonly cidrs: readonly string[];
  /** Number of nodes that may join with it, and that have joined. */
  readonly uses: number;
  readonly used: number;
  /** Uses reserved for nodes that are joining: the time when the hold expires, by node ID. */
  readonly holds: Readonly<Record<string, number>>;
  readonly createdAt: number;
  readonly expiresAt: number;
  readonly revokedAt?: number;
  /** ID of the control plane that gave it to a machine for a token of `k8s add-node`. */
  readonly invitedBy?: string;
}

export type JoinTokenState = "valid" | "used-up" | "expired" | "revoked";

/** The node that wants to join with a token. */
export interface TokenClaim {
  readonly role: Role;
  readonly name: string;
  readonly otherNames?: readonly string[];
  /** The address that its request came from. */
  readonly source: string;
}

export const tokensPrefix = "k8sd/tokens/join/";
const tokenNamesPrefix = "k8sd/tokens/join-names/";

export const tokenKey = (id: string): string => tokensPrefix + id;
/** The token of a control plane, by node name. Another request for it returns the same token. */
export const tokenNameKey = (name: string): string => tokenNamesPrefix + name;

export function hashOfSecret(secret: string): string {
  return createHash("sha256").update(secret, "utf8").digest("hex");
}

export function idOfHash(hash: string): string {
  return hash.slice(0, 12);
}

export function tokenState(token: JoinTokenRecord, now: number): JoinTokenState {
  if (token.revokedAt !== undefined) return "revoked";
  if (token.used >= token.uses) return "used-up";
  return token.expiresAt <= now ? "expired" : "valid";
}

/** When the token became unusable; undefined while it is valid. */
export function endedAt(token: JoinTokenRecord, now: number): number | undefined {
  const state = tokenState(token, now);
  if (state === "valid") return undefined;
  // The time of the last use is not recorded. Its expiry is a safe upper bound.
  return state === "revoked" ? token.revokedAt : token.expiresAt;
}

/** Why this node may not join with the token; undefined when it may. Does not check whether a use is free. */
export function refusal(token: JoinTokenRecord, claim: TokenClaim, now: number): string | undefined {
  switch (tokenState(token, now)) {
    case "revoked":
      return "the token was revoked";
    case "used-up":
      return "the token is used up";
    case "expired":
      return `the token expired at ${new Date(token.expiresAt).toISOString()}`;
    case "valid":
      break;
  }
  if (token.role !== claim.role) return `the token is for a ${token.role} node, not for a ${claim.role} node`;
  // The token of a control plane may have one of its extra-sans instead, as in Canonical Kubernetes.
  const names = [claim.name, ...(claim.role === "control-plane" ? (claim.otherNames ?? []) : [])];
  if (token.name !== "" && !names.includes(token.name)) {
    return `the token is for a node with the name ${JSON.stringify(token.name)}`;
  }
  if (token.cidrs.length > 0 && !isWithin(token.cidrs, claim.source)) {
    return `the token cannot be used from ${claim.source}, only from ${token.cidrs.join(", ")}`;
  }
  return undefined;
}

export function hasFreeUse(token: JoinTokenRecord): boolean {
  return token.used + Object.keys(token.holds).length < token.uses;
}

/** Nodes whose hold has expired, or whose token was revoked. */
export function staleHolds(token: JoinTokenRecord, now: number): readonly string[] {
  return Object.entries(token.holds).flatMap(([node, until]) =>
    until <= now || token.revokedAt !== undefined ? [node] : [],
  );
}

export function withHold(token: JoinTokenRecord, node: string, until: number): JoinTokenRecord {
  return { ...token, holds: { ...token.holds, [node]: until } };
}

export function withoutHold(token: JoinTokenRecord, node: string): JoinTokenRecord {
  const { [node]: _ended, ...holds } = token.holds;
  return { ...token, holds };
}

export type StoredToken = Stored<JoinTokenRecord>;

function isWithin(cidrs: readonly string[], source: string): boolean {
  const ip = parseSource(source);
  return (
    ip !== undefined &&
    cidrs.some((text) => {
      const cidr = parseCidr(text);
      return cidr !== undefined && contains(cidr, ip);
    })
  );
}
