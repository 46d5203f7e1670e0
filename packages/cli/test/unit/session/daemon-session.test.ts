import { expect, test } from "vitest";
import { atLeastMinimum } from "../../../src/session/daemon-session.ts";

test("raises a timeout below three seconds, with a warning", () => {
  const told: string[] = [];
  expect(atLeastMinimum(500e6, (text) => told.push(text))).toBe(3e9);
  expect(told).toEqual(["Timeout 500ms is less than minimum of 3s. Using the minimum 3s instead.\n"]);
  expect(atLeastMinimum(3e9, (text) => told.push(text))).toBe(3e9);
  expect(told).toHaveLength(1);
});
