import { describe, expect, test } from "vitest";

import { parseArgLine, parseArgs, updateArgs, validateArgs } from "../../../../../src/core/host/services/args-file.ts";
import { parseEnv, updateEnv, validateEnv } from "../../../../../src/core/host/services/env-file.ts";

describe("parseArgLine", () => {
  test.each([
    ['--v="2"', "--v", "2"],
    ["--v=2", "--v", "2"],
    ["--v 2", "--v", "2"],
    ["  --v  2  ", "--v", "2"],
    ['--a="b=c d"', "--a", "b=c d"],
    ['--a=" b "', "--a", " b "],
    ['--a=""b""', "--a", "b"],
    ['--a=""', "--a", ""],
    ["--a=", "--a", ""],
    ["--a", "--a", undefined],
  ])("parses %s", (line, key, value) => {
    expect(parseArgLine(line)).toEqual({ key, value });
  });

  test.each(["", "   ", "# --a=b"])("ignores %j", (line) => {
    expect(parseArgLine(line)).toBeUndefined();
  });
});

describe("updateArgs", () => {
  test("rewrites the flags it sets, keeps the other lines, and sorts by bytes", () => {
    const before = "--b  old form\n--a=1\n--Z 'quoted'\n";
    const after = updateArgs(before, { set: { "--a": "2", "--c": "x y" }, remove: ["--none"] });
    expect(after).toEqual({ text: `--Z 'quoted'\n--a="2"\n--b  old form\n--c="x y"\n`, changed: true });
  });

  test("keeps comments above their flag, and the order of a flag that is repeated", () => {
    const before = '--b="2"\n# why\n--x="9"\n--x="1"\n# end\n';
    const { text } = updateArgs(before, { set: { "--c": "3" }, remove: [] });
    expect(text).toBe('--b="2"\n--c="3"\n# why\n--x="9"\n--x="1"\n# end\n');
    expect(updateArgs(text, { set: { "--c": "3" }, remove: [] })).toEqual({ text, changed: false });
  });

  test("moves a comment behind a flag above it", () => {
    const { text } = updateArgs('--b="2"  # why\n', { set: { "--a": "1" }, remove: [] });
    expect(text).toBe('--a="1"\n# why\n--b="2"\n');
  });

  test("drops removed flags", () => {
    expect(updateArgs('--a="1"\n--b="2"\n', { set: {}, remove: ["--a"] })).toEqual({
      text: '--b="2"\n',
      changed: true,
    });
  });

  test("reports no change for equal values in another notation", () => {
    expect(updateArgs("--a 1\n", { set: { "--a": "1" }, remove: [] }).changed).toBe(false);
  });

  test("drops a flag's second line, which would win", () => {
    const after = updateArgs('--a="1"\n--a="9"\n', { set: { "--a": "1" }, remove: [] });
    expect(after).toEqual({ text: '--a="1"\n', changed: true });
  });

  test.each(["", "a b", "$(touch x)", "`id`", "*", `{"a":"b"}`, "a'b", "=", "x=y", " edge ", "ü", "\\"])(
    "value %j is read back as it was written",
    (value) => {
      const { text } = updateArgs("", { set: { "--flag": value }, remove: [] });
      expect(parseArgs(text).get("--flag")).toBe(value);
    },
  );
});

describe("validateArgs and validateEnv", () => {
  test.each([
    ["v", "2", "does not start with --"],
    ["--", "2", "letters, digits"],
    ["--a b", "2", "letters, digits"],
    ["--a=b", "2", "letters, digits"],
    ["--a\n--b", "2", "letters, digits"],
    ["--a", "1\n--b=2", "line break"],
    ["--a", "1\r", "line break"],
    ["--a", "1\0", "NUL"],
    ["--a", '"quoted"', "double quote"],
    ["--a", "x".repeat(200_000), "128 KiB"],
  ])("rejects %j with value %j and gives the reason", (flag, value, reason) => {
    expect(() => validateArgs("kubelet", { [flag]: value })).toThrow(
      expect.objectContaining({
        kind: "invalid",
        field: flag,
        message: expect.stringContaining(reason),
        remedy: expect.any(String),
      }),
    );
  });

  test("reject a variable that would add a line", () => {
    expect(() => validateEnv("kubelet", { "A B": "c" })).toThrow(
      expect.objectContaining({ kind: "invalid", field: "A B" }),
    );
    expect(() => validateEnv("kubelet", { A: "c\nB=d" })).toThrow(
      expect.objectContaining({ kind: "invalid", field: "A" }),
    );
  });
});

test("updateEnv keeps the user's lines", () => {
  const after = updateEnv("# proxy\nHTTP_PROXY=http://p\nOLD=1\nA=0\n", { set: { A: "b c" }, remove: ["OLD"] });
  expect(after).toEqual({ text: "# proxy\nHTTP_PROXY=http://p\nA=b c\n", changed: true });
  expect(updateEnv(after.text, { set: { A: "b c" }, remove: ["OLD"] })).toEqual({ text: after.text, changed: false });
});

test("environment files may have spaces at the end of a line, and quotes", () => {
  expect([...parseEnv('A=http://proxy:1 \nB="x y "  \nexport C=z\n')]).toEqual([
    ["A", "http://proxy:1"],
    ["B", "x y "],
    ["C", "z"],
  ]);
});
