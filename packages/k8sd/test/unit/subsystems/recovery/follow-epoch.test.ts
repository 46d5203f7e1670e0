import type { ClusterEpoch, DatastoreCopy, MembershipResponse } from "@k8sd/api-types";
import { expect, test } from "vitest";
import { createNotices } from "../../../../src/core/node/notices.ts";
import { changeNode } from "../../../../src/core/node/spec.ts";
import { type FollowEpochDeps, rejoinIfBehind } from "../../../../src/subsystems/recovery/follow-epoch.ts";
import { aBootstrapInput } from "../../../support/bootstrap-input.ts";

const recoveredAt = 1_000_000;
const base = aBootstrapInput({ kubernetes: false });
const datastore = {
  engine: "etcd",
  endpoints: ["https://127.0.0.1:2379"],
  clientPort: 2379,
  peerPort: 2380,
  initialCluster: { state: "existing", peers: {} },
} as const;

/** Runs the controller on a node in epoch 1 that finds a control plane in epoch 2. */
async function does(options: {
  quorum: boolean;
  etcdStartedAt: number;
  theirClockAhead?: number;
  membership?: MembershipResponse;
}) {
  const {
    quorum,
    etcdStartedAt,
    theirClockAhead = 0,
    membership = { state: "active", epoch: 2, incarnation: 1 },
  } = options;
  const notices = createNotices();
  const audited: string[] = [];
  let self = { id: "id-n1", clusterId: "c", node: changeNode(base, { datastore }) };
  const now = () => recoveredAt + 60_000;
  const copy: DatastoreCopy = {
    id: "id-n2",
    name: "n2",
    cluster: {
      id: "c",
      epoch: 2,
      recovery: { id: "r", by: "n2", term: 2, index: 9, at: recoveredAt + theirClockAhead },
    },
    addresses: ["192.0.2.2"],
    engine: "etcd",
    log: { term: 2, index: 9 },
    quorum: true,
    rejoining: false,
    now: now() + theirClockAhead,
  };
  const own: ClusterEpoch = { id: "id-n1", name: "n1", cluster: { id: "c", epoch: 1 }, rejoining: false };
  const started: string[] = [];
  const deps = {
    paths: base.spec.paths,
    member: () => self,
    copies: {
      epoch: () => own,
      epochs: async () => [copy],
      others: async () => [{ name: "n2", address: "192.0.2.2:6400", copy }],
      own: async () => ({ ...copy, ...own, quorum }),
      clientFor: async () => ({ membership: async () => membership }),
    },
    identity: {
      commit: (identity: typeof self) => {
        self = identity;
      },
    },
    runner: {
      start: (plan: { operation: { kind: string } }) => {
        started.push(plan.operation.kind);
        return { id: "1", events: (async function* () {})(), result: Promise.resolve({}) };
      },
      recover: async () => {},
    },
    journal: { unfinished: () => [] },
    etcdStartedAt: async () => etcdStartedAt,
    notices,
    audit: {
      record: ({ action, outcome }: { action: string; outcome: string }) => void audited.push(`${action} ${outcome}`),
    },
    log: { error: () => {}, warn: () => {} },
    now,
  } as unknown as FollowEpochDeps;
  const outcomes = [await rejoinIfBehind(deps, new AbortController().signal)];
  if (started.length === 0)
    outcomes.push(await rejoinIfBehind({ ...deps, etcdStartedAt: async () => now() }, new AbortController().signal));
  return { started, outcomes, audited, reasons: notices.all().map(({ name, reason }) => `${name} ${reason}`) };
}

const before = recoveredAt - 10_000;
const after = recoveredAt + 10_000;

test("a node that was away or without quorum follows a recovery", async () => {
  expect(await does({ quorum: true, etcdStartedAt: after })).toEqual({
    started: ["rejoin"],
    outcomes: ["rejoined"],
    reasons: [],
    audited: ["cluster.rejoin begun", "cluster.rejoin ok"],
  });
  expect(await does({ quorum: false, etcdStartedAt: before })).toMatchObject({ started: ["rejoin"] });
});

test("a node that worked during a recovery declines it for good, also after a restart of its etcd", async () => {
  expect(await does({ quorum: true, etcdStartedAt: before })).toEqual({
    started: [],
    outcomes: ["in step", "in step"],
    reasons: ["OneCluster RecoveryDeclined"],
    audited: ["cluster.decline-recovery ok"],
  });
});

test("different clocks do not change the decision to follow a recovery", async () => {
  const away = { quorum: true, etcdStartedAt: after, theirClockAhead: 120_000 };
  expect(await does(away)).toMatchObject({ started: ["rejoin"] });
  const worked = { quorum: true, etcdStartedAt: before, theirClockAhead: -120_000 };
  expect(await does(worked)).toMatchObject({ started: [] });
});

test("a node that the recovered cluster does not know or has removed keeps its data and reports what to do", async () => {
  const away = { quorum: false, etcdStartedAt: after };
  const stays = { started: [], outcomes: ["in step", "in step"], reasons: ["OneCluster LeftOut"], audited: [] };
  for (const state of ["unknown", "removed"] as const) {
    expect(await does({ ...away, membership: { state, epoch: 2, incarnation: 0 } })).toEqual(stays);
  }
});
