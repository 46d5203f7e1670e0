import { randomBytes } from "node:crypto";
import { createEtcdClient } from "@k8sd/datastore/client/client.ts";
import { afterAll, beforeAll, describe, expect, test } from "vitest";
import { startEngine, temporaryFolder } from "../../../../../datastore/test/support/engine-process.ts";
import { createLedgerStore } from "../../../../src/core/ledger/store.ts";
import { createSeal } from "../../../../src/core/secrets/seal.ts";
import { type AuthTokens, createAuthTokens } from "../../../../src/subsystems/auth/auth-tokens.ts";

const signal = AbortSignal.timeout(240_000);
let stack: AsyncDisposableStack;
let tokens: AuthTokens;
/** After a rotation of the seal key. */
let later: AuthTokens;
let stored: () => Promise<string>;

beforeAll(async () => {
  stack = new AsyncDisposableStack();
  const folder = stack.use(await temporaryFolder());
  const engine = stack.use(
    await startEngine(["--data-dir", folder.path, "--listen-client-urls", "http://127.0.0.1:0"]),
  );
  const datastore = stack.use(createEtcdClient({ endpoints: [engine.endpoint] }));
  tokens = createAuthTokens(createLedgerStore(datastore), createSeal(randomBytes(32)), Date.now);
  later = createAuthTokens(createLedgerStore(datastore), createSeal(randomBytes(32)), Date.now);
  stored = async () => {
    const { kvs } = await datastore.range({ prefix: "k8sd/" });
    return kvs.map(({ key, value }) => `${Buffer.from(key)}=${Buffer.from(value)}`).join("\n");
  };
});
afterAll(() => stack.disposeAsync());

describe("auth tokens", () => {
  test("stay the same for a user and a set of groups until they are revoked", async () => {
    const token = await tokens.create({ username: "ada", groups: ["b", "a"] }, signal);
    expect(token).toMatch(/^token::[0-9a-f]{40}$/);
    expect(await tokens.create({ username: "ada", groups: ["a", "b"] }, signal)).toBe(token);
    expect(await tokens.create({ username: "ada", groups: ["a"] }, signal)).not.toBe(token);
    expect(await tokens.check(token, signal)).toEqual({ username: "ada", groups: ["a", "b"] });
    expect(await stored()).not.toContain(token.slice("token::".length));

    await tokens.revoke(token, signal);
    await tokens.revoke(token, signal);
    expect(await tokens.check(token, signal)).toBeUndefined();
    const next = await tokens.create({ username: "ada", groups: ["a", "b"] }, signal);
    expect(next).not.toBe(token);
    expect(await tokens.check(token, signal)).toBeUndefined();
    expect(await tokens.check(next, signal)).toEqual({ username: "ada", groups: ["a", "b"] });

    expect(await tokens.check(`token::${"0".repeat(40)}`, signal)).toBeUndefined();
    expect(await tokens.check("", signal)).toBeUndefined();
  });

  test("of one user end together, also those from before a rotation of the seal key", async () => {
    const user = { username: "bea", groups: [] };
    const other = await tokens.create({ ...user, groups: ["a"] }, signal);
    const before = await tokens.create(user, signal);
    await later.revoke(await later.create(user, signal), signal);
    expect(await later.check(before, signal)).toBeUndefined();
    expect(await later.check(other, signal)).toBeDefined();
  });

  test("that expire are stored as hashes, and end with all others but not with a user's other token", async () => {
    const user = { username: "cem", groups: [] };
    const { secret } = await tokens.issue(user, Date.now() + 3_600_000, signal);
    expect(await stored()).not.toContain(secret.slice(-20));
    await tokens.revoke(await tokens.create(user, signal), signal);
    expect(await later.check(secret, signal)).toEqual(user);
    await later.revokeAll(signal);
    expect(await later.check(secret, signal)).toBeUndefined();
  });

  test("that have expired are deleted with the next one", async () => {
    const { facts } = await tokens.issue({ username: "dan", groups: [] }, Date.now() - 1, signal);
    expect(await stored()).toContain(facts.key);
    await tokens.issue({ username: "dan", groups: [] }, Date.now() + 60_000, signal);
    expect(await stored()).not.toContain(facts.key);
  });

  test.each([
    [{ username: "", groups: [] }, "username cannot be empty"],
    [{ username: "ada", groups: [""] }, "invalid groups: group cannot be empty"],
    [{ username: "ada", groups: ["a", "a"] }, "invalid groups: duplicate group a"],
  ])("are not issued for %j", async (user, message) => {
    await expect(tokens.create(user, signal)).rejects.toMatchObject({ kind: "invalid", message });
  });

  test("cannot be revoked with an empty token", async () => {
    await expect(tokens.revoke("", signal)).rejects.toMatchObject({ message: "token cannot be empty" });
  });
});
