import { expect, test } from "vitest";
import { runSeeds, seedsOf } from "./run-seeds.ts";

test("simulated clusters survive loss, delays, partitions, pauses and restarts (part 1 of 2)", () => {
  expect(runSeeds(seedsOf(0, 2))).toEqual([]);
});
