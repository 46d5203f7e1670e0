import { describe, expect, test } from "vitest";
import { covers } from "../../../../../src/subsystems/features/common/covers.ts";

describe("an object covers its manifest", () => {
  test.each<[string, unknown, unknown]>([
    [
      "with defaults and others' fields",
      { a: 1, b: { c: [{ port: 53, protocol: "UDP" }] } },
      { b: { c: [{ port: 53 }] } },
    ],
    ["without the empty values that the API server omits", {}, { a: "", b: 0, c: false, d: {}, e: [], f: undefined }],
    [
      "with a container of another client",
      { containers: [{ name: "added" }, { name: "coredns", image: "1" }] },
      { containers: [{ name: "coredns", image: "1" }] },
    ],
  ])("%s", (_title, actual, wanted) => {
    expect(covers(actual, wanted)).toBe(true);
  });

  test.each<[string, unknown, unknown]>([
    ["another value", { a: 1 }, { a: 2 }],
    ["a missing value", {}, { a: { b: true } }],
    [
      "another container image",
      { containers: [{ name: "x", image: "1" }] },
      { containers: [{ name: "x", image: "2" }] },
    ],
    ["an additional rule", { rules: [{ verbs: ["get"] }, { verbs: ["*"] }] }, { rules: [{ verbs: ["get"] }] }],
    ["another order of arguments", { args: ["a", "b"] }, { args: ["b", "a"] }],
  ])("but not with %s", (_title, actual, wanted) => {
    expect(covers(actual, wanted)).toBe(false);
  });
});
