import type { Evidence } from "@k8sd/api-types";
import { expect, test } from "vitest";
import { areMostMissed, findDead, type Judged } from "../../../../src/subsystems/failover/verdicts.ts";

const members = ["n1", "n2", "n3", "w1"].map(
  (name): Judged => ({ id: name, name, role: name === "w1" ? "worker" : "control-plane", state: "active" }),
);
const against = (id: string, by: Record<string, Evidence>) =>
  findDead(members, new Map(Object.entries(by).map(([witness, evidence]) => [witness, new Map([[id, evidence]])])));

test("a verdict needs a majority of all control planes", () => {
  expect(against("n3", { n1: "silent" })).toEqual([]);
  expect(against("n3", { n1: "silent", w1: "silent" })).toEqual([]);
  expect(against("n3", { n1: "silent", n2: "silent" })).toMatchObject([
    { evidence: "silent", witnesses: ["n1", "n2"] },
  ]);
});

test("a machine that responds to most control planes is at most hung", () => {
  expect(against("w1", { n1: "silent", n2: "hung", n3: "hung" })).toMatchObject([{ evidence: "hung" }]);
});

test("half of the nodes may be dead, but not more", () => {
  expect([2, 1].map((alive) => areMostMissed(members, members.slice(0, alive)))).toEqual([false, true]);
});
