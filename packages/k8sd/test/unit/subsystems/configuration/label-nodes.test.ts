import { expect, test } from "vitest";
import { rangesOf } from "../../../../src/subsystems/configuration/label-nodes.ts";
import { aNode } from "../../core/components/support.ts";

test("each node has a Pod range for networks of the user, while there are some", () => {
  const network = { ...aNode().network, podCidrs: ["10.1.0.0/23", "fd01::/108"] };
  const members = [
    { name: "n1", state: "active", podSubnetIndex: 0 },
    { name: "n2", state: "active", podSubnetIndex: 1 },
    { name: "n3", state: "active", podSubnetIndex: 2 },
    { name: "gone", state: "removed" },
  ] as const;
  expect(Object.fromEntries(rangesOf({ network }, members))).toEqual({
    n1: ["10.1.0.0/24", "fd01::/120"],
    n2: ["10.1.1.0/24", "fd01::100/120"],
  });
});
