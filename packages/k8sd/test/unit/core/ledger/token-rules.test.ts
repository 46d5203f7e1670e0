import { describe, expect, test } from "vitest";
import {
  hasFreeUse,
  type JoinTokenRecord,
  refusal,
  staleHolds,
  type TokenClaim,
  tokenState,
  withHold,
  withoutHold,
} from "../../../../src/core/ledger/token-rules.ts";

const token: JoinTokenRecord = {
  id: "0123456789ab",
  hash: "h",
  nonce: "n",
  role: "worker",
  name: "",
  cidrs: [],
  uses: 2,
  used: 0,
  holds: {},
  createdAt: 0,
  expiresAt: 1_000,
};
const claim: TokenClaim = { role: "worker", name: "w1", source: "10.0.0.9" };

describe("token rules", () => {
  test.each<[string, Partial<JoinTokenRecord>, number, string]>([
    ["a new token", {}, 999, "valid"],
    ["a token at its expiry", {}, 1_000, "expired"],
    ["a token with one use left", { used: 1 }, 0, "valid"],
    ["a token without uses left", { used: 2 }, 2_000, "used-up"],
    ["a revoked token", { revokedAt: 3, used: 2 }, 2_000, "revoked"],
  ])("state of %s", (_name, change, now, state) => {
    expect(tokenState({ ...token, ...change }, now)).toBe(state);
  });

  test.each<[Partial<JoinTokenRecord>, Partial<TokenClaim>, string | undefined]>([
    [{}, {}, undefined],
    [{ name: "w1" }, {}, undefined],
    [{ name: "w2" }, {}, 'the token is for a node with the name "w2"'],
    [{ name: "w2" }, { otherNames: ["w2"] }, 'the token is for a node with the name "w2"'],
    [{ role: "control-plane", name: "c2" }, { role: "control-plane", otherNames: ["c2"] }, undefined],
    [
      { role: "control-plane", name: "c2" },
      { role: "control-plane", otherNames: ["c3"] },
      'the token is for a node with the name "c2"',
    ],
    [{ role: "control-plane" }, {}, "the token is for a control-plane node, not for a worker node"],
    [{ cidrs: ["10.0.0.0/24"] }, {}, undefined],
    [{ cidrs: ["fd00::/8", "10.0.0.0/24"] }, { source: "::ffff:10.0.0.9" }, undefined],
    [{ cidrs: ["10.0.1.0/24"] }, {}, "the token cannot be used from 10.0.0.9, only from 10.0.1.0/24"],
    [{ cidrs: ["10.0.1.0/24"] }, { source: "unix" }, "the token cannot be used from unix, only from 10.0.1.0/24"],
    [{ revokedAt: 1 }, {}, "the token was revoked"],
    [{ expiresAt: 5 }, {}, "the token expired at 1970-01-01T00:00:00.005Z"],
    [{ used: 2 }, {}, "the token is used up"],
  ])("%j with the request %j: %s", (change, request, reason) => {
    expect(refusal({ ...token, ...change }, { ...claim, ...request }, 10)).toBe(reason);
  });

  test("holds occupy uses until they are released, and are stale after their expiry or a revocation", () => {
    const held = withHold(withHold(token, "a", 50), "b", 90);
    expect(hasFreeUse(held)).toBe(false);
    expect(hasFreeUse(withoutHold(held, "a"))).toBe(true);
    expect(hasFreeUse({ ...withoutHold(held, "a"), used: 1 })).toBe(false);
    expect(staleHolds(held, 49)).toEqual([]);
    expect(staleHolds(held, 50)).toEqual(["a"]);
    expect(staleHolds({ ...held, revokedAt: 1 }, 0)).toEqual(["a", "b"]);
  });
});
