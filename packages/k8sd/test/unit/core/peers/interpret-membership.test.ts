import type { MembershipResponse } from "@k8sd/api-types";
import { expect, test } from "vitest";
import { createNotices } from "../../../../src/core/node/notices.ts";
import { forgottenNotice, interpretMembership } from "../../../../src/core/peers/interpret-membership.ts";
import { checkOwnMembership } from "../../../../src/subsystems/membership/check-own-membership.ts";

const answer = (state: MembershipResponse["state"], incarnation = 2, epoch = 3): MembershipResponse => ({
  state,
  incarnation,
  epoch,
});
const own = { epoch: 3, incarnation: 2 };

test.each([
  ["an active member", answer("active"), "member"],
  ["a leaving member", answer("leaving"), "member"],
  ["a removed member", answer("removed"), "removed"],
  ["a recovery from data between the node's removal and its return", answer("removed", 1, 4), "forgotten"],
  ["a recovery from data before the node's join", answer("unknown", 0, 4), "forgotten"],
  ["an unknown node in the node's own epoch", answer("unknown", 0), "forgotten"],
  ["a recovery from data during the node's join", answer("joining", 2, 4), "unfinished"],
  ["a recovery from data during an earlier join", answer("reserved", 1, 4), "forgotten"],
  ["a removal according to an earlier epoch", answer("removed", 2, 2), "stale"],
  ["an unknown node according to an earlier epoch", answer("unknown", 0, 2), "stale"],
])("interpretMembership handles %s", (_case, record, status) => {
  expect(interpretMembership(own, record)).toBe(status);
});

test("interpretMembership ignores a recovery that the node declined", () => {
  const declining = { ...own, declined: ["theirs"] };
  expect(interpretMembership(declining, { ...answer("removed", 2, 4), recovery: "theirs" })).toBe("stale");
  expect(interpretMembership(declining, { ...answer("removed", 2, 4), recovery: "another" })).toBe("removed");
});

test("interpretMembership takes missing epochs and incarnations as 1", () => {
  expect(interpretMembership({}, answer("removed", 1, 1))).toBe("removed");
});

test("forgottenNotice names the reason and the remedy", () => {
  expect(forgottenNotice(own, "worker", answer("unknown", 0, 4))).toEqual({
    reason: "RecoveredFromOlderCopy",
    message: expect.stringMatching(
      /recovered \(epoch 4\).*older than this node's membership.*'k8s leave' on this node/,
    ),
  });
  expect(forgottenNotice(own, "control-plane", answer("unknown", 0))).toEqual({
    reason: "NotKnown",
    message: expect.stringMatching(/no record of this node.*'k8s leave --force'/),
  });
});

/** Runs the membership controller once with this answer. */
async function reconcile(record: MembershipResponse) {
  const done: string[] = [];
  const notices = createNotices();
  notices.set("Membership", { reason: "before", message: "" });
  const link = { membership: async () => record, advance: async (action: string) => void done.push(action) };
  const self = { nodeId: "id", ...own, spec: { role: "worker" } } as const;
  const deps = { members: () => [], link: async () => link, notices, removed: async () => void done.push("removed") };
  await checkOwnMembership(() => self, deps).reconcile(new AbortController().signal);
  return { done, reasons: notices.all().map(({ reason }) => reason) };
}

test("the controller cleans up a removed node, reports a forgotten one and finishes an unfinished join", async () => {
  expect(await reconcile(answer("removed"))).toEqual({ done: ["removed"], reasons: ["before"] });
  expect(await reconcile(answer("removed", 1, 4))).toEqual({ done: [], reasons: ["RecoveredFromOlderCopy"] });
  expect(await reconcile(answer("reserved", 2, 4))).toEqual({ done: ["begin", "commit"], reasons: ["before"] });
  expect(await reconcile(answer("joining", 2, 4))).toEqual({ done: ["commit"], reasons: ["before"] });
  expect(await reconcile(answer("active"))).toEqual({ done: [], reasons: [] });
  expect(await reconcile(answer("removed", 2, 2))).toEqual({ done: [], reasons: ["before"] });
});
