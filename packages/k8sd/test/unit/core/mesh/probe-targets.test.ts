import { describe, expect, test } from "vitest";
import { nextOnRings } from "../../../../src/core/mesh/probe-targets.ts";

const rings = 6;

function place(index: number): { id: string; hash: number } {
  return { id: `node-${index}`, hash: Math.imul(index + 1, 0x9e3779b1) >>> 0 };
}

/** Returns the successors of each node in a cluster of this size. */
function successorsIn(count: number): Map<string, readonly string[]> {
  const places = Array.from({ length: count }, (_, index) => place(index));
  return new Map(
    places.map(({ id, hash }) => [
      id,
      nextOnRings(
        hash,
        places.filter((other) => other.id !== id),
        rings,
      ),
    ]),
  );
}

describe("nextOnRings", () => {
  test("returns nothing for a single node, and the other node of two", () => {
    expect(nextOnRings(7, [], rings)).toEqual([]);
    expect(nextOnRings(7, [place(1)], rings)).toEqual(["node-1"]);
  });

  test("gives each node at most one successor and one observer per ring", () => {
    const watched = successorsIn(300);
    const watchers = new Map<string, number>();
    for (const ids of watched.values()) for (const id of ids) watchers.set(id, (watchers.get(id) ?? 0) + 1);
    expect(watchers.size).toBe(300);
    expect(Math.min(...watchers.values())).toBeGreaterThanOrEqual(rings - 2);
    expect(Math.max(...watchers.values())).toBeLessThanOrEqual(rings);
    expect(Math.max(...[...watched.values()].map((ids) => ids.length))).toBeLessThanOrEqual(rings);
  });

  test("changes at most one link per ring when a node joins", () => {
    const before = successorsIn(300);
    const after = successorsIn(301);
    const changed = [...before].filter(([id, ids]) => ids.some((other) => !after.get(id)?.includes(other)));
    expect(changed.length).toBeLessThanOrEqual(rings);
    expect([...after.values()].some((ids) => ids.includes("node-300"))).toBe(true);
  });

  test("connects all nodes", () => {
    const watched = successorsIn(300);
    const reached = new Set(["node-0"]);
    for (const id of reached) for (const next of watched.get(id) ?? []) reached.add(next);
    expect(reached.size).toBe(300);
  });
});
