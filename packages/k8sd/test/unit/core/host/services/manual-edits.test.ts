import { describe, expect, test } from "vitest";
import { eitherOf, keepEdits } from "../../../../../src/core/host/services/manual-edits.ts";

describe("keepEdits", () => {
  const written = { "--a": ["1"] };
  const nothing = { set: {}, remove: [], edits: [] };

  test.each([
    ["a value that k8sd wrote is updated", { "--a": "2" }, [["--a", "1"]], { ...nothing, set: { "--a": "2" } }],
    [
      "a value equal to the new one counts as written by k8sd",
      { "--a": "2" },
      [["--a", "2"]],
      { ...nothing, set: { "--a": "2" } },
    ],
    [
      "an edited value stays",
      { "--a": "2" },
      [["--a", "9"]],
      { ...nothing, edits: [{ name: "--a", ours: "2", theirs: "9" }] },
    ],
    [
      "a deleted line stays deleted",
      { "--a": "1" },
      [],
      { ...nothing, edits: [{ name: "--a", ours: "1", theirs: undefined }] },
    ],
    [
      "a new flag is added",
      { "--a": "1", "--b": "x" },
      [["--a", "1"]],
      { ...nothing, set: { "--a": "1", "--b": "x" } },
    ],
    [
      "a new flag does not overwrite a line that an administrator added earlier",
      { "--a": "1", "--b": "x" },
      [
        ["--a", "1"],
        ["--b", "y"],
      ],
      { set: { "--a": "1" }, remove: [], edits: [{ name: "--b", ours: "x", theirs: "y" }] },
    ],
    ["a flag that k8sd no longer sets is removed", {}, [["--a", "1"]], { ...nothing, remove: ["--a"] }],
    ["a flag that k8sd no longer sets stays if its value was edited", {}, [["--a", "9"]], nothing],
  ] as const)("%s", (_case, wanted, present, expected) => {
    expect(keepEdits(wanted, written, new Map<string, string>(present))).toEqual(expected);
  });

  test("treats a setting without a recorded value as k8sd's", () => {
    const present = new Map([
      ["--a", "9"],
      ["--b", "9"],
    ]);
    expect(keepEdits({ "--a": "2" }, { "--a": null, "--b": null }, present)).toEqual({
      set: { "--a": "2" },
      remove: ["--b"],
      edits: [],
    });
  });
});

test("eitherOf accepts the old and the new value", () => {
  expect(eitherOf({ a: ["1"], b: ["1"], c: null }, { a: ["2"], b: ["1"], c: ["3"], d: ["4"] })).toEqual({
    a: ["1", "2"],
    b: ["1"],
    c: null,
    d: ["4"],
  });
});
