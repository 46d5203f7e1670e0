import type { ListedMember } from "@k8sd/datastore/client/datastore.ts";
import { describe, expect, test } from "vitest";
import { isAbandonedLearner } from "../../../../../src/subsystems/membership/join/abandoned-learner.ts";

const at = (address: string) => `https://${address}:2380`;
const member = (id: bigint, name: string, address: string, isLearner = false): ListedMember => ({
  id,
  name,
  peerUrls: [at(address)],
  clientUrls: [],
  isLearner,
});
const record = (name: string, address: string, state: "joining" | "active" | "leaving" | "removed" = "active") => ({
  name,
  role: "control-plane" as const,
  state,
  addresses: [address],
});

const founder = member(1n, "n1", "10.0.0.1");
const nameless = member(9n, "", "10.0.0.99", true);

function givenUp(
  learner: ListedMember,
  members: readonly ReturnType<typeof record>[],
  others: readonly ListedMember[] = [founder],
) {
  return isAbandonedLearner(learner, { members, etcd: [...others, learner], peerPort: 2380, self: "n3" });
}

describe("an etcd learner that blocks a join", () => {
  const n1 = record("n1", "10.0.0.1");
  const n3 = record("n3", "10.0.0.3", "joining");

  test("is abandoned when no member has its address and none is missing", () => {
    expect(givenUp(nameless, [n1, n3])).toBe(true);
  });

  test("is abandoned when the member with its address is leaving", () => {
    expect(givenUp(nameless, [n1, n3, record("n2", "10.0.0.99", "leaving")])).toBe(true);
  });

  test("is not abandoned when a joining member has its address", () => {
    expect(givenUp(nameless, [n1, n3, record("n2", "10.0.0.99", "joining")])).toBe(false);
  });

  test("is not abandoned while it may belong to a missing control plane with a new address", () => {
    const moved = record("n2", "10.0.0.2");
    expect(givenUp(nameless, [n1, n3, moved])).toBe(false);
    expect(givenUp({ ...nameless, name: "n2" }, [n1, n3, moved])).toBe(false);
    expect(givenUp({ ...nameless, name: "n4" }, [n1, n3, moved])).toBe(true);
  });

  test("does not belong to a control plane that has another etcd member", () => {
    const n2 = record("n2", "10.0.0.2");
    expect(givenUp(nameless, [n1, n3, n2], [founder, member(2n, "n2", "10.0.0.2")])).toBe(true);
    expect(givenUp(nameless, [n1, n3, n2], [founder, member(2n, "n2", "10.0.0.22")])).toBe(true);
  });

  test("does not belong to the waiting nodes", () => {
    const self = record("n3", "10.0.0.3");
    expect(givenUp(nameless, [n1, self, record("n4", "10.0.0.4", "joining")])).toBe(true);
  });
});
