import type { DatastoreCopy } from "@k8sd/api-types";
import { describe, expect, test } from "vitest";
import type { Answer } from "../../../../src/core/peers/control-planes.ts";
import { latestOf } from "../../../../src/subsystems/recovery/follow-epoch.ts";
import { comesAfter, planRecovery } from "../../../../src/subsystems/recovery/survey.ts";

const recovery = (id: string, index = 10, term = 2) => ({ id, by: "n1", term, index, at: 0 });

function copy(name: string, change: Partial<DatastoreCopy> = {}): DatastoreCopy {
  return {
    id: `id-${name}`,
    name,
    cluster: { id: "c", epoch: 1 },
    addresses: ["192.0.2.1"],
    engine: "etcd",
    log: { term: 3, index: 100 },
    quorum: false,
    rejoining: false,
    now: 0,
    ...change,
  };
}

const answered = (name: string, change: Partial<DatastoreCopy> = {}): Answer => ({
  name,
  address: `${name}:6400`,
  copy: copy(name, change),
});
const silent = (name: string): Answer => ({ name, address: `${name}:6400`, problem: "no answer within 5 s" });
const plan = (self: DatastoreCopy, ...others: Answer[]) =>
  planRecovery({ self, address: "n1:6400", others, backups: "/etcd" });

describe("a recovery", () => {
  test("keeps this node's data when the others do not answer, and starts the next epoch", () => {
    expect(plan(copy("n1"), silent("n2"), silent("n3"))).toEqual({
      keeps: "n1",
      epoch: { from: 1, to: 2 },
      members: [
        { name: "n1", address: "n1:6400", self: true, log: { term: 3, index: 100 } },
        { name: "n2", address: "n2:6400", self: false, problem: "no answer within 5 s" },
        { name: "n3", address: "n3:6400", self: false, problem: "no answer within 5 s" },
      ],
      rejoin: ["n2", "n3"],
      backup: "/etcd/before-epoch-2-of-n1",
    });
  });

  test("uses an epoch above those of earlier recoveries", () => {
    const old = answered("n2", { cluster: { id: "c", epoch: 1 } });
    expect(plan(copy("n1", { cluster: { id: "c", epoch: 4 } }), old, silent("n3")).epoch).toEqual({ from: 4, to: 5 });
  });

  const cases: [string, DatastoreCopy, Answer[], RegExp, boolean][] = [
    ["there is a quorum", copy("n1", { quorum: true }), [silent("n2")], /the cluster has a quorum/, false],
    ["it is sqlite", copy("n1", { engine: "sqlite" }), [], /only copy of its data is in sqlite/, false],
    ["the datastore is external", copy("n1", { engine: "external" }), [], /not managed/, false],
    [
      "another node is in a working cluster",
      copy("n1"),
      [answered("n2", { quorum: true }), silent("n3")],
      /n2 is in a working cluster with epoch 1/,
      false,
    ],
    [
      "another node was already recovered",
      copy("n1"),
      [answered("n2", { cluster: { id: "c", epoch: 2, recovery: recovery("a") } }), silent("n3")],
      /n2 is in a working cluster with epoch 2/,
      false,
    ],
    [
      "another node has a newer term",
      copy("n1"),
      [answered("n2", { log: { term: 4, index: 90 } }), silent("n3"), silent("n4"), silent("n5")],
      /n2 has newer data than this node \(entry 90, here 100\)/,
      true,
    ],
    [
      "another node has a longer log",
      copy("n1"),
      [answered("n2", { log: { term: 3, index: 101 } }), silent("n3"), silent("n4"), silent("n5")],
      /n2 has newer data than this node/,
      true,
    ],
    [
      "enough nodes for a quorum have the data",
      copy("n1"),
      [answered("n2"), silent("n3")],
      /n1, n2 have the data/,
      true,
    ],
    ["it is the only control plane", copy("n1"), [], /1 of 1 are enough/, true],
  ];
  test.each(cases)("is rejected when %s", (_name, self, others, message, forceable) => {
    const { refusal } = plan(self, ...others);
    expect(refusal?.message).toMatch(message);
    expect(refusal?.remedy).not.toBe("");
    expect(refusal?.forceable).toBe(forceable);
  });

  test("is rejected on a control plane without data", () => {
    const { log: _none, ...empty } = copy("n1");
    expect(plan(empty, silent("n2"), silent("n3")).refusal?.message).toMatch(/has no copy/);
  });

  test("promises a rejoin only when k8sd makes one", () => {
    const remedy = (self: Partial<DatastoreCopy>) =>
      plan(copy("n1", self), answered("n2", { quorum: true })).refusal?.remedy;
    expect(remedy({ loss: "its data is missing" })).toContain("by itself");
    expect(remedy({ rejoining: true })).toContain("is joining");
    expect(remedy({})).not.toContain("by itself");
    expect(remedy({})).toContain("'k8s remove-node n1' on n2");
  });

  test("does not count damaged data, and uses it only with --force", () => {
    const loss = "etcd cannot start with its data";
    const beside = plan(copy("n1"), answered("n2", { loss, log: { term: 9, index: 900 } }));
    expect(beside.refusal).toBeUndefined();
    expect(beside.members[1]).toEqual({ name: "n2", address: "n2:6400", self: false, problem: loss });
    const { refusal } = plan(copy("n1", { loss }), answered("n2"));
    expect(refusal).toMatchObject({ message: `cannot recover: ${loss}`, forceable: true });
  });

  test("ignores nodes of another cluster and nodes without data", () => {
    const { log: _none, ...empty } = copy("n2");
    const others = [
      { name: "n2", address: "n2:6400", copy: empty },
      answered("x", { cluster: { id: "other", epoch: 9 } }),
    ];
    expect(plan(copy("n1"), ...others, silent("n3")).refusal).toBeUndefined();
  });
});

describe("after recoveries on both sides of a split cluster", () => {
  const first = { id: "c", epoch: 1 };
  const second = { id: "c", epoch: 2, recovery: recovery("a") };

  test("the side with the higher epoch wins, but not against another cluster", () => {
    expect([comesAfter(second, first), comesAfter(first, second), comesAfter(second, second)]).toEqual([
      true,
      false,
      false,
    ]);
    expect(comesAfter({ ...second, id: "other" }, first)).toBe(false);
  });

  test("with the same epoch, the side with more data wins, then the higher ID", () => {
    const pairs = [
      [
        { ...second, recovery: recovery("a", 11) },
        { ...second, recovery: recovery("b", 10) },
      ],
      [
        { ...second, recovery: recovery("b", 11) },
        { ...second, recovery: recovery("a", 10) },
      ],
      [
        { ...second, recovery: recovery("b", 5, 3) },
        { ...second, recovery: recovery("a", 10, 2) },
      ],
      [
        { ...second, recovery: recovery("a") },
        { ...second, recovery: recovery("b") },
      ],
    ] as const;
    for (const [winner, loser] of pairs) {
      expect(comesAfter(winner, loser)).toBe(true);
      expect(comesAfter(loser, winner)).toBe(false);
    }
  });

  test("a node joins the latest cluster that works and can accept it", () => {
    const self = { id: "id-n1", clusterId: "c", node: {} } as unknown as Parameters<typeof latestOf>[0];
    const at = (name: string, epoch: number, change: Partial<DatastoreCopy> = {}) =>
      answered(name, { cluster: { id: "c", epoch, recovery: recovery(name) }, quorum: true, ...change });
    expect(latestOf(self, [silent("n2"), answered("n3", { quorum: true })])).toBeUndefined();
    expect(latestOf(self, [at("n2", 2), at("n3", 3)])?.name).toBe("n3");
    expect(latestOf(self, [at("n2", 2), at("n3", 3, { quorum: false })])?.name).toBe("n2");
    expect(latestOf(self, [at("n2", 2, { rejoining: true })])).toBeUndefined();
  });
});
