import { describe, expect, test } from "vitest";
import { noTests } from "../result.ts";
import { parseOptions } from "./options.ts";
import { planRun, selectFiles, subsystemOf, type TestFile } from "./plan.ts";
import type { FileRecord } from "./records.ts";
import { subsystemTable } from "./table.ts";

const restore: TestFile = { path: "test/scenarios/backup/restore.slow.test.ts", tier: "scenario" };
const snapshot: TestFile = { path: "test/faults/backup/snapshot.test.ts", tier: "faults" };
const openapi: TestFile = { path: "packages/k8sd/test/integration/daemon/openapi.slow.test.ts", tier: "integration" };
const machine: TestFile = { path: "test/machine/debian.test.ts", tier: "machine" };
const inGate: TestFile = { path: "test/scenarios/status/status.test.ts", tier: "scenario" };
const all = [restore, inGate, machine, snapshot, openapi];
const whole = { index: 1, count: 1 };

describe("subsystemOf", () => {
  test.each([
    ["test/scenarios/membership/join/firewall.slow.test.ts", "membership"],
    ["test/faults/backup/fetch.slow.test.ts", "backup"],
    ["test/faults/shared-hosts.test.ts", "faults"],
    ["packages/k8sd/test/integration/subsystems/certificates/rotate-ca/daemon.slow.test.ts", "certificates"],
    ["packages/k8sd/test/integration/core/components/reload.slow.test.ts", "components"],
    ["packages/k8sd/test/integration/daemon/openapi.slow.test.ts", "daemon"],
    ["packages/k8sd/test/integration/charm.slow.test.ts", "k8sd"],
    ["packages/k8sd/test/proofs/backup/postgres-snapshot.slow.test.ts", "backup"],
    ["packages/datastore/test/proofs/etcdctl/perf.slow.test.ts", "datastore"],
    ["packaging/test/upstream/go-build.slow.test.ts", "packaging"],
    ["test/hosts/network.slow.test.ts", "hosts"],
    ["test/machine/ceph.test.ts", "machine"],
  ])("assigns %s to %s", (path, subsystem) => {
    expect(subsystemOf(path)).toBe(subsystem);
  });
});

describe("selectFiles", () => {
  test("takes slow files, faults and machines, and no other file of npm test", () => {
    expect(selectFiles(all, [], whole)).toEqual([openapi, snapshot, machine, restore]);
  });

  test("takes the named subsystems from all tiers", () => {
    expect(selectFiles(all, ["backup"], whole)).toEqual([snapshot, restore]);
    expect(selectFiles(all, ["machine", "daemon"], whole)).toEqual([openapi, machine]);
  });

  test("rejects an unknown subsystem and lists the known ones", () => {
    expect(() => selectFiles(all, ["backup", "bakcup"], whole)).toThrow(
      "cannot test bakcup: no subsystem of this name has slow tests. Choose from backup, daemon, machine.",
    );
  });

  test.each([2, 3, 7])("puts each file into one of %i shards, in whatever order the files are listed", (count) => {
    const shards = (files: readonly TestFile[]) =>
      Array.from({ length: count }, (_, at) => selectFiles(files, [], { index: at + 1, count }));
    expect(shards(all).flat()).toHaveLength(4);
    expect(new Set(shards(all).flat())).toEqual(new Set([openapi, snapshot, machine, restore]));
    expect(Math.max(...shards(all).map(({ length }) => length))).toBe(Math.ceil(4 / count));
    expect(shards(all.toReversed())).toEqual(shards(all));
  });
});

describe("planRun", () => {
  const files = [openapi, snapshot, machine, restore];
  const records = new Map<string, FileRecord>([
    [openapi.path, { seconds: 10, passed: 1, passedIn: "a" }],
    [snapshot.path, { seconds: 200, passed: 5 }],
    [machine.path, { seconds: 900, passed: 1, passedIn: "b" }],
  ]);

  test("starts files without a duration first, then the longest, and runs machines alone", () => {
    expect(planRun(files, records, "c")).toEqual({
      done: [],
      parallel: [restore, snapshot, openapi],
      alone: [machine],
    });
  });

  test("leaves out only the files that passed in the same state", () => {
    expect(planRun(files, records, "a")).toEqual({ done: [openapi], parallel: [restore, snapshot], alone: [machine] });
  });

  test("runs everything when the state is unknown", () => {
    expect(planRun(files, records, undefined).done).toEqual([]);
  });
});

describe("parseOptions", () => {
  test("runs everything with two jobs by default", () => {
    expect(parseOptions([])).toMatchObject({ subsystems: [], shard: whole, jobs: 2, fresh: false });
  });

  test("reads subsystems between options", () => {
    expect(parseOptions(["backup", "--shard", "2/3", "mesh", "--jobs=4", "--fresh"])).toMatchObject({
      subsystems: ["backup", "mesh"],
      shard: { index: 2, count: 3 },
      jobs: 4,
      fresh: true,
    });
  });

  test.each(["--shard=0/2", "--shard=3/2", "--shard=1", "--shard=1/0", "--jobs=0", "--jobs=1.5", "--jobs=x"])(
    "rejects %s",
    (argument) => {
      expect(() => parseOptions([argument])).toThrow(`cannot use ${argument.replace("=", " ")}: it must be`);
    },
  );
});

describe("subsystemTable", () => {
  test("counts each file once", () => {
    const finished = new Map([
      [restore.path, { seconds: 90, result: { ...noTests, passed: 3 } }],
      [snapshot.path, { seconds: 30, result: { passed: 1, skipped: 2, failures: ["a", "b"] } }],
      [openapi.path, { seconds: 6, result: { ...noTests, passed: 1, skipped: 1 } }],
    ]);
    expect(subsystemTable([openapi, snapshot, machine, restore], finished).split("\n")).toEqual([
      "subsystem    files   passed   failed  skipped  not run  minutes",
      "backup           2        1        1        0        0      2.0",
      "daemon           1        0        0        1        0      0.1",
      "machine          1        0        0        0        1      0.0",
      "total            4        1        1        1        1      2.1",
    ]);
  });
});
