import { expect, test } from "vitest";
import { detectorDefaults, suspicionTimeout } from "../../../../src/core/mesh/detector-options.ts";

test("suspicionTimeout grows with the cluster and shrinks with each confirmation", () => {
  const at = (size: number, confirmations: number) => suspicionTimeout(detectorDefaults, size, confirmations);
  expect(at(1000, 3)).toBeGreaterThan(at(10, 3));
  expect([at(100, 0), at(100, 1), at(100, 2), at(100, 3)].map(Math.round)).toEqual([7200, 4500, 2921, 1800]);
  // In a cluster of two, no other node can confirm, so the timeout is at its minimum.
  expect(at(2, 0)).toBeLessThan(2_000);
});
