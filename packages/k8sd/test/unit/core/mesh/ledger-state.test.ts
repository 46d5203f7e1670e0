import { describe, expect, test } from "vitest";
import { applyDelta, deltaSince, difference, emptyState, stateOf } from "../../../../src/core/mesh/ledger-state.ts";

describe("ledger state", () => {
  const entry = (key: string, revision: number) => ({ key, value: `${key}@${revision}`, revision });
  const old = stateOf([entry("a", 1), entry("b", 2)], 0);
  const wanted = [entry("a", 1), entry("c", 5)];
  const change = difference(old, wanted, { epoch: 1, revision: 2 }, 5);
  const fresh = applyDelta(old, change, 5);

  test("difference and applyDelta produce the wanted state and its root", () => {
    expect([...fresh.entries.values()]).toEqual(wanted);
    expect(fresh.root).toEqual(stateOf(wanted, 5).root);
    expect(fresh.root).not.toEqual(old.root);
  });

  test("deltaSince returns the changes, or the whole state for another epoch", () => {
    const head = { epoch: 1, revision: 5 };
    const since = deltaSince(fresh, { epoch: 1, revision: 2 }, head);
    expect(since).toMatchObject({ entries: [entry("c", 5)], removed: [{ key: "b", revision: 5 }] });
    expect(applyDelta(old, since, 5).root).toEqual(fresh.root);
    const other = deltaSince(fresh, { epoch: 0, revision: 9 }, head);
    expect(other.base).toBeUndefined();
    expect(applyDelta(emptyState, other, 5).root).toEqual(fresh.root);
  });
});
