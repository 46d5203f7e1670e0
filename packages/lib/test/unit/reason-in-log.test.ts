import { describe, expect, test } from "vitest";
import { reasonIn } from "../../src/reason-in-log.ts";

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
    [
      "a Go program that panics",
      [
        '{"level":"panic","msg":"tocommit(9) is out of range [lastIndex(0)]"}',
        "panic: tocommit(9) is out of range [lastIndex(0)]",
        "goroutine 121 [running]:",
        "go.uber.org/zap.(*SugaredLogger).Panicf(...)",
        "\tgo.uber.org/zap@v1.27.0/error.go:229 +0x54",
        "panic({0x1, 0x2})",
        "created by go.etcd.io/raft/v3.RestartNode in goroutine 1",
        "snap.k8s.etcd.service: Failed with result 'exit-code'.",
      ],
      "panic: tocommit(9) is out of range [lastIndex(0)]",
    ],
    [
      "a Node.js program that throws",
      ["SqliteError: disk I/O error", "    at onError (file:///k8sd.js:1:2) {", "}", "Node.js v24.15.0"],
      "SqliteError: disk I/O error",
    ],
    [
      "k8s-datastore",
      ['{"level":50,"err":{"message":"EIO"},"msg":"Write to disk failed"}'],
      "Write to disk failed: EIO",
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
