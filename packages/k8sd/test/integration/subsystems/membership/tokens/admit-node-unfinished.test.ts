import { afterAll, beforeAll, describe, expect, test } from "vitest";
import { createTestAdmission, join, reserve, type TestAdmission } from "./admission-setup.ts";
import { holdMs, signal } from "./support.ts";

let made: TestAdmission;
let cluster: TestAdmission["cluster"];
let one: TestAdmission["one"];
let two: TestAdmission["two"];
let token: TestAdmission["token"];
let usesOf: TestAdmission["usesOf"];

beforeAll(async () => {
  made = await createTestAdmission();
  ({ cluster, one, two, token, usesOf } = made);
});
afterAll(() => made[Symbol.asyncDispose]());

describe("an unfinished join", () => {
  test("releases token, name and Pod subnet; releasing is idempotent", async () => {
    const secret = await token();
    const { member } = await reserve(one, secret, "undone");
    await one.admission.begin(member.id, signal());
    await one.admission.release(member.id, signal());
    await one.admission.release(member.id, signal());
    expect(await usesOf(secret)).toEqual({ used: 0, holds: 0 });
    expect(await one.ledger.memberNamed("undone", signal())).toBeUndefined();
    expect(await one.ledger.member(member.id, signal())).toMatchObject({ state: "removed" });
    await expect(one.admission.commit(member.id, signal())).rejects.toThrow("its reservation has expired");
    const other = await reserve(two, secret, "undone", { nodeId: "other", publicKeyFingerprint: "other" });
    expect(other.member.podSubnetIndex).toBe(member.podSubnetIndex);
  });

  test("can be started again by the same machine, with the next incarnation", async () => {
    const secret = await token();
    const { member } = await reserve(one, secret, "back");
    await one.admission.release(member.id, signal());
    expect((await reserve(one, secret, "back")).member).toMatchObject({ state: "reserved", incarnation: 2 });
  });

  test("is replaced when the node tries again with another token", async () => {
    const [old, fresh] = [await token(), await token()];
    await reserve(one, old, "twice");
    await reserve(one, fresh, "twice");
    expect([await usesOf(old), await usesOf(fresh)]).toEqual([
      { used: 0, holds: 0 },
      { used: 0, holds: 1 },
    ]);
  });

  test("stays when the node tries again with an invalid token", async () => {
    const [old, bad] = [await token(), await token({ name: "somebody-else" })];
    await reserve(one, old, "careless");
    await expect(reserve(one, bad, "careless")).rejects.toThrow("the token is for a node with the name");
    expect(await usesOf(old)).toEqual({ used: 0, holds: 1 });
  });

  test("is not released by a control plane that answered too late", async () => {
    const secret = await token();
    const late = await reserve(one, secret, "patient");
    cluster.pass(1_000);
    const next = await reserve(two, secret, "patient");
    expect(next.heldUntil).not.toBe(late.heldUntil);
    await one.admission.release(late.member.id, signal(), late.heldUntil);
    await two.admission.begin(late.member.id, signal());
    expect(await usesOf(secret)).toEqual({ used: 0, holds: 1 });
  });

  test("cannot be released after its commit", async () => {
    const { id } = await join(one, await token(), "in");
    await expect(one.admission.release(id, signal())).rejects.toThrow("it is active");
  });

  test("continues after the datastore crashed between reserve and commit", async () => {
    const secret = await token();
    const { member } = await reserve(one, secret, "survivor");
    await cluster.crash();
    // A new k8sd process without any state.
    const later = cluster.controlPlane();
    await expect.poll(() => reserve(later, secret, "survivor").then(({ member: same }) => same)).toEqual(member);
    await expect(reserve(later, secret, "greedy")).rejects.toThrow("another node is joining with this token");
    await later.admission.begin(member.id, signal());
    expect((await later.admission.commit(member.id, signal())).state).toBe("active");
  });

  test("leaves its token to the next node when the reservation has expired, without a sweep", async () => {
    const secret = await token();
    await reserve(one, secret, "silent");
    cluster.pass(holdMs - 1);
    await expect(reserve(two, secret, "next")).rejects.toThrow("another node is joining");
    cluster.pass(1);
    expect((await reserve(two, secret, "next")).member.state).toBe("reserved");
    expect(await one.ledger.memberNamed("silent", signal())).toBeUndefined();
    await expect(one.admission.begin("id-of-silent", signal())).rejects.toThrow("its reservation has expired");
  });

  test("keeps its reservation while the node renews it", async () => {
    const secret = await token();
    const { member } = await reserve(one, secret, "slow");
    await one.admission.begin(member.id, signal());
    cluster.pass(holdMs - 1);
    await one.admission.renew(member.id, signal());
    cluster.pass(holdMs - 1);
    await expect(reserve(two, secret, "hasty")).rejects.toThrow("another node is joining");
    expect((await one.admission.commit(member.id, signal())).state).toBe("active");
  });

  test("that expires after its begin releases the token at once, and the name after the clean-up", async () => {
    const secret = await token();
    const { member } = await reserve(one, secret, "half");
    await one.admission.begin(member.id, signal());
    cluster.pass(holdMs);
    expect((await one.sweep()).holds).toBeGreaterThanOrEqual(1);
    expect(await one.ledger.member(member.id, signal())).toMatchObject({ state: "leaving" });
    expect(await usesOf(secret)).toEqual({ used: 0, holds: 0 });
    await expect(reserve(one, secret, "half", { nodeId: "new" })).rejects.toThrow(
      "a node with this name is being removed",
    );
    await expect(reserve(one, secret, "half")).rejects.toThrow("the node is being removed");
    await one.ledger.remove(member.id, cluster.now(), signal());
    expect((await reserve(one, secret, "half", { nodeId: "new" })).member.state).toBe("reserved");
  });

  test("releases its token when the node is removed", async () => {
    const secret = await token();
    const { member } = await reserve(one, secret, "taken-out");
    await one.admission.begin(member.id, signal());
    expect(await usesOf(secret)).toEqual({ used: 0, holds: 1 });
    await one.ledger.leave(member.id, cluster.now(), signal());
    await one.ledger.remove(member.id, cluster.now(), signal());
    await two.ledger.remove(member.id, cluster.now(), signal());
    expect(await usesOf(secret)).toEqual({ used: 0, holds: 0 });
    await expect(one.admission.commit(member.id, signal())).rejects.toThrow(/its reservation has expired/);
    const again = await reserve(one, secret, "taken-out");
    expect(again.member).toMatchObject({ state: "reserved", incarnation: 2 });
  });

  test("can be committed after the token has expired", async () => {
    const secret = await token({ ttlMs: 1_000 });
    const { member } = await reserve(one, secret, "in-time");
    cluster.pass(1_000);
    await one.admission.begin(member.id, signal());
    expect((await one.admission.commit(member.id, signal())).state).toBe("active");
    await expect(reserve(one, await token({ ttlMs: 0, name: "late" }), "in-time")).rejects.toThrow(
      "is a member already",
    );
  });
});
