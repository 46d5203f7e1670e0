import { expect, test } from "vitest";
import { findWithoutVote, withoutVoteNotice } from "../../../../src/subsystems/status/without-vote.ts";

const others = ["voter", "learner", "lost"].map((name) => ({ id: name, name }));
const find = (memberList: () => Promise<unknown>) =>
  findWithoutVote(others, async () => ({ memberList }) as never, new AbortController().signal);

test("control planes that a recovery left out have no vote, and only silent ones are named for a removal", async () => {
  const found = await find(async () => [{ name: "voter" }, { name: "learner", isLearner: true }]);
  expect(found.map(({ name }) => name)).toEqual(["learner", "lost"]);
  expect(withoutVoteNotice(found, (id) => (id === "lost" ? { silentSince: "noon" } : "answers"))?.message).toBe(
    "the node lost has no vote in etcd until it is back. If it is lost for good, run 'k8s remove-node lost --force'",
  );
  expect(withoutVoteNotice(found, () => "unknown")?.message).not.toContain("remove-node");
  expect(withoutVoteNotice(found, () => "answers")).toBeUndefined();
});

test("nobody loses a vote because etcd does not answer", async () => {
  expect(await find(() => Promise.reject(new Error("no answer")))).toEqual([]);
});
