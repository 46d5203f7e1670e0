import { describe, expect, test } from "vitest";
import type { EtcdMember } from "../../../../src/core/datastore/etcd/member-types.ts";
import { isHighlyAvailable, membersNotice } from "../../../../src/subsystems/datastore/responding-members.ts";

const voters = (all: number, healthy: number): EtcdMember[] =>
  Array.from(
    { length: all },
    (_, at) => ({ name: `n${at + 1}`, health: { ok: at < healthy, reason: "off" } }) as never,
  );

describe("the responding members of etcd", () => {
  test.each([
    [0, 0, false],
    [2, 2, false],
    [3, 3, true],
    [3, 2, false],
    [4, 3, false],
    [5, 4, true],
    [5, 3, false],
  ])("with %i voters of which %i respond, high availability is %s", (all, healthy, expected) => {
    expect(isHighlyAvailable(voters(all, healthy))).toBe(expected);
  });

  test("a note names the missing ones while the others have a quorum", () => {
    expect(membersNotice(voters(3, 2))?.message).toMatch(
      /^2 of 3 etcd members respond \(n3: off\), so the next failure/,
    );
    expect(membersNotice(voters(3, 3))).toBeUndefined();
    expect(membersNotice(voters(3, 1))).toBeUndefined();
  });
});
