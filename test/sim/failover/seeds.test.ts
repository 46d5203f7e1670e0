import { expect, test } from "vitest";
import { seedsOf } from "../run-seeds.ts";
import { runFailoverSeeds } from "./scenario.ts";

test("a StatefulSet's Pod never runs twice, and no Pod leaves a healthy node (a sample)", () => {
  const { violations, statefulMoves } = runFailoverSeeds(seedsOf(0, 1).slice(0, 40));
  expect(violations).toEqual([]);
  expect(statefulMoves).toBeGreaterThan(0);
});
