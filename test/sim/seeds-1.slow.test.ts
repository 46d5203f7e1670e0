import { expect, test } from "vitest";
import { runSeeds, seedsOf } from "./run-seeds.ts";

test("simulated clusters survive loss, delays, partitions, pauses and restarts (part 2 of 2)", () => {
  expect(runSeeds(seedsOf(1, 2))).toEqual([]);
});
