import { describe, expect, test } from "vitest";
import { mergeArguments } from "../../../../src/core/components/arguments.ts";

describe("mergeArguments", () => {
  test("sets values, deletes an argument for null, keeps the others and sorts by name", () => {
    const merged = mergeArguments(
      { "--b": "1", "--a": "2", "--gone": "3", "--never": undefined },
      { "--b": "x", "--gone": null, "--0": "" },
    );
    expect(Object.entries(merged)).toEqual([
      ["--0", ""],
      ["--a", "2"],
      ["--b", "x"],
    ]);
  });
});
