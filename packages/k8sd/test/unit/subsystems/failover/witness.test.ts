import { expect, test } from "vitest";
import type { LivenessState } from "../../../../src/core/mesh/types.ts";
import { createWitness } from "../../../../src/subsystems/failover/witness.ts";

function watching() {
  let [now, state] = [0, "alive" as LivenessState];
  const witness = createWitness({ liveness: () => new Map([["w1", { state }]]), elapsed: () => now });
  /** Lets seconds pass, and returns the evidence. */
  return (seconds: number, mesh: LivenessState, machine: "responds" | "silent") => {
    state = mesh;
    for (const end = now + seconds * 1_000; now < end; ) {
      const due = witness.due();
      now += 1_000;
      for (const id of due) witness.probed(id, machine === "responds");
    }
    return witness.view().get("w1");
  };
}

test("a machine is silent as soon as the mesh declares it dead, and no longer when it boots", () => {
  const after = watching();
  after(1, "alive", "responds");
  expect(after(2, "suspect", "silent")).toBeUndefined();
  expect(after(0, "dead", "silent")).toBe("silent");
  expect(after(100, "dead", "silent")).toBe("silent");
  expect(after(50, "dead", "responds")).toBeUndefined();
  expect(after(15, "dead", "responds")).toBe("hung");
  expect(after(0, "alive", "responds")).toBeUndefined();
});

test("a machine that has outlived its k8sd must be silent for longer", () => {
  const after = watching();
  after(1, "alive", "responds");
  expect(after(600, "left", "responds")).toBeUndefined();
  expect(after(8, "left", "silent")).toBeUndefined();
  expect(after(8, "left", "silent")).toBe("silent");
});

test("silence proves nothing of a machine that has never responded", () => {
  const after = watching();
  after(5, "alive", "silent");
  expect(after(50, "dead", "silent")).toBeUndefined();
  expect(after(15, "dead", "silent")).toBe("hung");
});

test("probes each live machine once, a few at a time", () => {
  const states = new Map(Array.from({ length: 100 }, (_, at) => [`w${at}`, { state: "alive" as const }]));
  const witness = createWitness({ liveness: () => states, elapsed: () => 0 });
  const batches: number[] = [];
  for (let due = witness.due(); due.length > 0; due = witness.due()) {
    batches.push(due.length);
    for (const id of due) witness.probed(id, true);
  }
  expect(batches).toEqual([16, 16, 16, 16, 16, 16, 4]);
  expect(witness.pauseMs()).toBe(Number.POSITIVE_INFINITY);
});
