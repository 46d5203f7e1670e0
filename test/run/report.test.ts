import { describe, expect, test } from "vitest";
import { type FileReport, forbidsSkips, resultOf, slowestFiles } from "./report.ts";

const file: FileReport = { path: "a.test.ts", seconds: 1, passed: 2, skipped: [], failed: [] };
const skipped = [{ title: "a disk > is full", reason: "needs CAP_SYS_ADMIN" }];

describe("resultOf", () => {
  test("counts a skipped test where skips are allowed", () => {
    expect(resultOf({ files: [file, { ...file, skipped }], errors: [] }, false)).toEqual({
      passed: 4,
      skipped: 1,
      failures: [],
    });
  });

  test("fails a skipped test in CI, with its name and reason", () => {
    expect(resultOf({ files: [{ ...file, skipped }], errors: [] }, true)).toEqual({
      passed: 2,
      skipped: 0,
      failures: [
        "a.test.ts > a disk > is full\n    skipped, but CI=true requires every test to run: needs CAP_SYS_ADMIN",
      ],
    });
  });

  test("reports a failed hook instead of the tests that were skipped after it", () => {
    const failed = [{ title: "", message: "no host" }];
    expect(resultOf({ files: [{ ...file, skipped, failed }], errors: [] }, true).failures).toEqual([
      "a.test.ts\n    no host",
    ]);
  });

  test("fails for an error outside of tests", () => {
    expect(resultOf({ files: [file], errors: ["lost"] }, false).failures).toEqual([
      "error outside of a test\n    lost",
    ]);
  });
});

describe("forbidsSkips", () => {
  test("holds in CI, unless tests are chosen by name", () => {
    expect(forbidsSkips({ CI: "true" }, ["backup"])).toBe(true);
    expect(forbidsSkips({ CI: "true" }, ["-t", "restores"])).toBe(false);
    expect(forbidsSkips({}, [])).toBe(false);
  });
});

describe("slowestFiles", () => {
  test("lists ten files, the slowest first", () => {
    const files = Array.from({ length: 12 }, (_, seconds) => ({ ...file, path: `${seconds}.test.ts`, seconds }));
    const lines = slowestFiles(files).split("\n");
    expect(lines).toHaveLength(11);
    expect([lines[1], lines[10]]).toEqual(["    11.0 s  11.test.ts", "     2.0 s  2.test.ts"]);
  });
});
