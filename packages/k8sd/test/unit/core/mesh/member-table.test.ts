import { expect, test } from "vitest";
import { supersedes } from "../../../../src/core/mesh/member-table.ts";

test.each([
  ["suspect", 1, "alive", 1, true],
  ["alive", 1, "suspect", 1, false],
  ["alive", 2, "suspect", 1, true],
  ["alive", 2, "left", 1, true],
  ["dead", 1, "alive", 2, false],
  ["left", 1, "dead", 1, true],
  ["dead", 1, "left", 1, false],
  ["alive", 1, "unknown", 0, true],
  ["unknown", 9, "alive", 1, false],
] as const)("%s at incarnation %i supersedes %s at %i: %s", (state, incarnation, known, knownIncarnation, wins) => {
  expect(supersedes({ state, incarnation }, { state: known, incarnation: knownIncarnation })).toBe(wins);
});
