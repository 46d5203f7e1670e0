import { expect, test } from "vitest";
import { seedsOf } from "../run-seeds.ts";
import { runFailoverSeeds } from "./scenario.ts";

const seeds = seedsOf(0, 1);

test("a StatefulSet's Pod never runs twice, and no Pod leaves a healthy node", () => {
  const { violations, statefulMoves } = runFailoverSeeds(seeds);
  expect(violations).toEqual([]);
  expect(statefulMoves).toBeGreaterThan(seeds.length / 10);
});

test.each([
  ["trusts the mesh alone", /leaves the healthy node/],
  ["does not wait for the deadline", /runs on n\d and n\d/],
  ["has no watchdog", /runs on n\d and n\d/],
  ["starts kubelet without a permit", /runs on n\d and n\d/],
] as const)("the checks detect a cluster that %s", (mutation, violation) => {
  const isDetected = (seed: number) =>
    runFailoverSeeds([seed], mutation).violations.some((each) => violation.test(each));
  expect(Array.from({ length: 1_000 }, (_, seed) => seed).some(isDetected)).toBe(true);
});
