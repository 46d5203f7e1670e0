import { expect, test } from "vitest";
import { readVotes, votesAnnotation } from "../../../../../src/subsystems/network/routing/tunnel-votes.ts";

test.each([
  ['{"10.1.1.0/24":"wanted","10.1.3.0/24":"working"}', { "10.1.1.0/24": "wanted" }],
  ['{"10.1.1.0/24":"always"}', {}],
  ["[1]", {}],
  ["no JSON", {}],
])("only valid votes about this node count in %s", (text, votes) => {
  const node = { metadata: { annotations: { [votesAnnotation]: text } } };
  expect(readVotes(node, (range) => range === "10.1.1.0/24")).toEqual(votes);
});

test("a Node without the annotation has an earlier release", () => {
  expect(readVotes({}, () => true)).toBeUndefined();
});
