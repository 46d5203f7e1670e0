import { expect, test } from "vitest";
import { runSeeds, seedsOf } from "./run-seeds.ts";

test("simulated clusters survive loss, delays, partitions, pauses and restarts (a sample)", () => {
  expect(runSeeds(seedsOf(0, 1).slice(0, 60))).toEqual([]);
});
