import { expect, test } from "vitest";
import type { TurnState, UpgradeRecord } from "../../../../src/core/ledger/upgrade-records.ts";
import { keepsFeatures } from "../../../../src/subsystems/features/keeps-features.ts";

const keepers = (phase: UpgradeRecord["phase"], states: Readonly<Record<string, TurnState>>, dead = "") => {
  const nodes = Object.entries(states).map(([name, state]) => {
    const role = name.startsWith("w") ? "worker" : "control-plane";
    return { id: name, name, role, revision: "2", state } as const;
  });
  const isAlive = (id: string) => id !== dead;
  return ["n1", "n2", "n3"].filter((id) => id !== dead && keepsFeatures({ phase, nodes }, id, isAlive));
};

test("control planes with the old release keep the features until all nodes have the new one", () => {
  expect(keepers("running", { n1: "draining", n2: "waiting", n3: "waiting" })).toEqual(["n1", "n2", "n3"]);
  expect(keepers("running", { n1: "done", n2: "installing", n3: "waiting" })).toEqual(["n3"]);
  expect(keepers("running", { n1: "done", n2: "done", n3: "done", w1: "waiting" })).toEqual([]);
  expect(keepers("paused", { n1: "done", n2: "done", n3: "done", w1: "waiting" })).toEqual([]);
  expect(keepers("done", { n1: "done", n2: "done", n3: "done", w1: "done" })).toEqual(["n1", "n2", "n3"]);
});

test("an upgrade that ended early leaves the features to the old release, while one of its control planes lives", () => {
  expect(keepers("failed", { n1: "done", n2: "done", n3: "failed" })).toEqual(["n3"]);
  expect(keepers("failed", { n1: "done", n2: "done", n3: "failed" }, "n3")).toEqual(["n1", "n2"]);
  expect(keepers("aborted", { n1: "done", n2: "done", n3: "done", w1: "waiting" })).toEqual(["n1", "n2", "n3"]);
});
