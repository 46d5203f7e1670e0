import { alarmType } from "@k8sd/datastore/protocol/enums.ts";
import { describe, expect, test } from "vitest";
import type { MemberCalls } from "../../../../src/core/datastore/etcd/member-calls.ts";
import {
  hasFreeSpace,
  type MemberStorage,
  maintainEtcd,
  toDefragment,
} from "../../../../src/subsystems/datastore/defragment-members.ts";

const mib = 1024 * 1024;
const storage = (name: string, size: number, inUse: number, leader = false, quota = 0): MemberStorage => ({
  id: BigInt(name.length),
  name,
  leader,
  size: size * mib,
  inUse: inUse * mib,
  quota: quota * mib,
});
const names = (members: readonly MemberStorage[]) => members.map(({ name }) => name);
const well = { full: false, silent: 0 };

describe("toDefragment", () => {
  test("selects members with mostly unused files, the leader last", () => {
    const members = [storage("l", 900, 100, true), storage("aa", 900, 100), storage("bbb", 900, 600)];
    expect(names(toDefragment(members, well))).toEqual(["aa", "l"]);
  });
  test("ignores small amounts of free space", () => {
    expect(toDefragment([storage("a", 100, 1)], well)).toEqual([]);
  });
  test("waits for silent members, unless the datastore is full", () => {
    const members = [storage("a", 900, 100)];
    expect(toDefragment(members, { full: false, silent: 1 })).toEqual([]);
    expect(names(toDefragment(members, { full: true, silent: 1 }))).toEqual(["a"]);
  });
  test("selects every member with free space when the datastore is full", () => {
    expect(names(toDefragment([storage("a", 16, 15), storage("bb", 16, 16)], { full: true, silent: 0 }))).toEqual([
      "a",
    ]);
  });
});

test("maintainEtcd frees the file of every member of a full datastore, although each compacts at its own pace", async () => {
  const names = ["n1", "n2", "n3"];
  const [full, quota] = [16 * mib, 16 * mib];
  const files = new Map(names.map((name) => [name, { size: full, inUse: full }]));
  let compacted = 0;
  let alarms = [{ memberId: 1n, alarm: alarmType.noSpace }];
  const calls = {
    list: async () =>
      names.map((name, index) => ({ id: BigInt(index + 1), name, clientUrls: [name], peerUrls: [], isLearner: false })),
    alarms: async () => alarms,
    disarm: async () => {
      alarms = [];
    },
    status: async (name: string) => {
      const { size: dbSize = 0, inUse: dbSizeInUse = 0 } = files.get(name) ?? {};
      const header = { memberId: BigInt(names.indexOf(name) + 1), revision: 100 };
      return { header, leader: 1n, dbSize, dbSizeInUse, dbSizeQuota: quota };
    },
    /** Like etcd: the answer waits for the file of the member that was asked, and no revision is compacted twice. */
    compact: async (name: string, revision: number) => {
      if (revision > compacted) files.set(name, { size: full, inUse: mib });
      compacted = Math.max(compacted, revision);
    },
    defragment: async (name: string) => {
      const inUse = files.get(name)?.inUse ?? 0;
      files.set(name, { size: inUse, inUse });
    },
  } as unknown as MemberCalls;
  const log = { info: () => {}, warn: () => {} };
  const result = await maintainEtcd({ calls, log }, "n1", AbortSignal.timeout(240_000));
  expect(result).toEqual({ defragmented: ["n2", "n3", "n1"], full: "freed" });
  expect([compacted, alarms]).toEqual([100, []]);
});

describe("hasFreeSpace", () => {
  test.each([
    ["true when every file shrank", [storage("a", 10, 1), storage("bb", 10, 1)], true],
    ["true below the quota, where it is known", [storage("a", 15, 1, true, 20), storage("bb", 10, 1)], true],
    ["false just below the quota", [storage("a", 10, 1, true, 10), storage("bb", 10, 1)], false],
    ["false when one file did not shrink", [storage("a", 16, 16), storage("bb", 10, 1)], false],
  ])("%s", (_when, after, expected) => {
    expect(hasFreeSpace([storage("a", 16, 1), storage("bb", 16, 1)], after)).toBe(expected);
  });
});
