import { describe, expect, test } from "vitest";
import { type History, type Operation, violations } from "./history-check.ts";

const join = (node: string, name: string, at: number, more: Partial<Operation> = {}): Operation => ({
  kind: "join",
  node,
  name,
  token: "t",
  beganAt: at,
  endedAt: at + 5,
  outcome: "ok",
  output: "",
  ...more,
});
const remove = (node: string, name: string, at: number, more: Partial<Operation> = {}): Operation => ({
  ...join(node, name, at, more),
  kind: "remove",
});
const active = (address: string, name: string) => ({ address, name, state: "active" });

function history(
  operations: readonly Operation[],
  more: Partial<History["end"]> = {},
  over: Partial<History> = {},
): History {
  const end = { members: [], own: {}, used: { t: 2 }, ...more };
  return { operations, sightings: [], tokens: { t: 2 }, end, ...over };
}

describe("history check", () => {
  test("accepts a correct history", () => {
    const operations = [join("1", "a", 0), join("2", "b", 3), remove("1", "a", 20)];
    expect(violations(history(operations, { members: [active("2", "b")], own: { "2": "b" }, used: { t: 2 } }))).toEqual(
      [],
    );
  });

  test("finds a token that was used too often, or counted wrongly", () => {
    const operations = [join("1", "a", 0), join("2", "b", 0), join("3", "c", 0)];
    const members = [active("1", "a"), active("2", "b"), active("3", "c")];
    const own = { "1": "a", "2": "b", "3": "c" };
    expect(violations(history(operations, { members, own, used: { t: 3 } }))).toEqual([
      "token t for 2 nodes was used by 1, 2, 3",
      "token t for 2 nodes has 3 counted uses",
    ]);
    expect(violations(history(operations.slice(0, 2), { members, own, used: { t: 1 } }))).toEqual([
      "token t was used by 2 nodes and has 1 counted uses",
    ]);
  });

  test("finds an acknowledged join that was lost, at the end or temporarily", () => {
    expect(violations(history([join("1", "a", 0)]))).toEqual([
      "1 joined as a, but is not a member at the end",
      "1 joined as a, but reports the name undefined",
    ]);
    const end = { members: [active("1", "a")], own: { "1": "a" } };
    const sightings = [{ beganAt: 10, endedAt: 12, members: [] }];
    expect(violations(history([join("1", "a", 0)], end, { sightings }))).toEqual([
      "1 joined as a, but was not a member at 10",
    ]);
    // A join that was still running may be missing.
    expect(violations(history([join("1", "a", 6)], end, { sightings }))).toEqual([]);
  });

  test("finds a removed node that is still a member, unless it joined again", () => {
    const operations = [join("1", "a", 0), remove("1", "a", 10)];
    const end = { members: [active("1", "a")], own: { "1": "a" } };
    expect(violations(history(operations, end))).toEqual([
      "1 was removed, but is still a member",
      "1 was removed, but reports the name a",
    ]);
    expect(violations(history([...operations, join("1", "a", 20, { outcome: "unknown" })], end))).toEqual([]);
  });

  test("finds two nodes with the same name, in the ledger or on the nodes", () => {
    const sightings = [{ beganAt: 1, endedAt: 2, members: [active("1", "a"), active("2", "a")] }];
    expect(violations(history([], { own: { "1": "a", "2": "a" } }, { sightings }))).toEqual([
      "two members had the name a at 1",
      "two nodes report the name a",
    ]);
  });
});
