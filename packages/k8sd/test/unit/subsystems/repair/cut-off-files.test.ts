import { expect, test } from "vitest";
import { isCutOff } from "../../../../src/subsystems/repair/cut-off-files.ts";

test.each([
  ["", true],
  ["\0\0\0", true],
  ["a: 1\nb:", true],
  ["a: 1\n\0\0", true],
  ["a: 1\nb: 22\n", false],
  ["a: 1\n", false],
  ["a: 1", false],
  ["a: 3", false],
])("tells damage from a person's edit: %j", (text, expected) => {
  expect(isCutOff(text, "a: 1\nb: 22\n")).toBe(expected);
});
