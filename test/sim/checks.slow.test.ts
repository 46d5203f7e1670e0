import { describe, expect, test } from "vitest";
import { runScenario } from "./scenario.ts";
import type { Mutation } from "./world.ts";

/** Faults in the protocol, and the violation that the simulation must report within a few seeds. */
const faults: Readonly<Record<Mutation, RegExp>> = {
  "ignores suspicions": /is alive and reachable/,
  "accepts every signature": /no control plane published|has other records/,
  "loses its replica": /went back/,
  "never pulls": /the ledger is at/,
  "leaves without notice": /has left/,
  "lets dead nodes answer": /is dead, but/,
};

describe("simulation detects a protocol that", () => {
  for (const [mutation, expected] of Object.entries(faults)) {
    test(mutation, () => {
      const violations: string[] = [];
      for (let seed = 0; seed < 20 && !violations.some((text) => expected.test(text)); seed++) {
        violations.push(...runScenario(seed, mutation as Mutation).violations);
      }
      expect(violations.join("\n")).toMatch(expected);
    });
  }
});

test("simulation repeats a run with the same seed", () => {
  expect(runScenario(3)).toEqual(runScenario(3));
});
