import { expect, test } from "vitest";
import type { NodeSpec } from "../../../../src/core/components/component.ts";
import { quorumAdvice } from "../../../../src/core/peers/quorum-advice.ts";

const self = { name: "a", datastore: { engine: "etcd", clientPort: 2379, peerPort: 2380 } } as NodeSpec;
const other = (name: string) => ({ id: name, name, role: "control-plane", state: "active" }) as const;
const advice = (names: readonly string[], alive: readonly string[]) =>
  quorumAdvice(self, {
    members: () => ["a", ...names].map(other),
    contact: (id) => (alive.includes(id) ? "answers" : "unknown"),
  });

test("a recovery is advised when control planes are silent or gone, and not against closed ports", () => {
  expect(advice(["b", "c"], ["b"])).toMatch(/^Start c\. .*'k8s recover'/);
  expect(advice([], [])).toMatch(/^If too many .*'k8s recover'/);
  expect(advice(["b", "c"], ["b", "c"])).toContain("check that the TCP ports 2379 and 2380 are open between them");
  expect(advice(["b", "c"], ["b", "c"])).not.toContain("recover");
});
