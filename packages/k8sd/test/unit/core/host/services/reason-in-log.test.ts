import { describe, expect, test } from "vitest";
import { reasonIn } from "../../../../../src/core/host/services/reason-in-log.ts";

describe("reasonIn", () => {
  test.each([
    [
      "kubelet",
      [
        'I1220 14:30:01.120000    4711 server.go:212] "Starting"',
        'E1220 14:30:01.123456    4711 run.go:72] "command failed" err="swap is on"',
        "Flags:",
      ],
      '"command failed" err="swap is on"',
    ],
    ["kube-apiserver", ["Error: unknown flag: --no-such-flag", "See usage"], "Error: unknown flag: --no-such-flag"],
    [
      "etcd",
      ['{"level":"fatal","msg":"discovery failed","error":"member count is unequal"}'],
      "discovery failed: member count is unequal",
    ],
    [
      "containerd",
      ['time="2026-12-20T14:30:01Z" level=fatal msg="cannot open the database"'],
      '"cannot open the database"',
    ],
    ["a quiet program", ["one", "two", ""], "two"],
    ["a silent program", [], undefined],
  ])("returns the line that explains the end of %s", (_name, log, line) => {
    expect(reasonIn(log)).toBe(line);
  });

  test("cuts a long line", () => {
    expect(reasonIn([`error: ${"x".repeat(5_000)}`])?.length).toBeLessThan(310);
  });
});
