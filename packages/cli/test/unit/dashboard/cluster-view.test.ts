import { describe, expect, test } from "vitest";
import { changeLines, screenLines } from "../../../src/dashboard/cluster-view.ts";
import { describeCluster } from "../../../src/dashboard/describe-cluster.ts";
import { printable, widthOf, wrapped } from "../../../src/format/terminal-text.ts";
import { fact, factsWith, nodeNamed, statusWith } from "../../support/cluster-facts.ts";

const dead = (name: string) =>
  fact(statusWith({ nodes: [nodeNamed("node-a"), nodeNamed(name, { liveness: "dead" })] }));
const screen = { columns: 80, rows: 200, hasColors: false };

describe("the view in a terminal", () => {
  test("begins with the problem and its command", () => {
    const lines = screenLines(describeCluster(factsWith({ status: dead("node-b") })), screen);
    expect(lines.slice(0, 7)).toEqual([
      "node-a: 1 problem",
      "2026-08-21T10:00:00Z",
      "",
      "failed   node-b: It does not answer. Start it, or remove it for good with 'k8s",
      "         remove-node node-b'.",
      "         sudo k8s mesh",
      "",
    ]);
    expect(lines).toContain("Nodes");
  });

  test.each([20, 40, 80, 200])("fits into %i columns and the rows", (columns) => {
    const view = describeCluster(factsWith({ status: dead(`節点-${"x".repeat(90)}`) }));
    for (const rows of [6, 30, 200]) {
      const lines = screenLines(view, { columns, rows, hasColors: false });
      expect(lines.length).toBeLessThan(rows);
      expect(Math.max(...lines.map(widthOf))).toBeLessThanOrEqual(columns);
    }
  });

  test("shows control characters as text", () => {
    const lines = screenLines(describeCluster(factsWith({ status: dead("\u001b[2J\u202eb") })), screen);
    expect(lines.join("\n")).toContain("\\u{1b}[2J\\u{202e}b: It does not answer");
    expect(lines.join("")).not.toMatch(/[\p{Cc}\p{Cf}]/u);
  });
});

test("a log has a line for each change", () => {
  const well = describeCluster(factsWith());
  const bad = describeCluster(factsWith({ status: dead("node-b") }));
  const at = "2026-08-21T10:00:00Z";
  expect(changeLines(undefined, well)).toEqual([`${at} node-a: All is well`]);
  expect(changeLines(well, well)).toEqual([]);
  expect(changeLines(well, bad)).toEqual([
    `${at} node-a: 1 problem`,
    expect.stringMatching(/Z failed node-b: It does not answer\./),
  ]);
  expect(changeLines(bad, well)).toEqual([`${at} node-a: All is well`, `${at} solved node-b`]);
});

test("breaks long words and counts wide characters", () => {
  expect(wrapped("one two three", 7)).toEqual(["one two", "three"]);
  expect(wrapped("a 節節節節節", 4).join("|")).toBe("a|節節|節節|節");
  expect(printable("a\n\tb\u0000")).toBe("a b\\u{0}");
});
