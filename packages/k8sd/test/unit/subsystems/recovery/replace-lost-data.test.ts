import type { DatastoreCopy } from "@k8sd/api-types";
import { describe, expect, test } from "vitest";
import { etcdSpec, ownPeerUrl } from "../../../../src/core/node/datastore-spec.ts";
import { createNotices } from "../../../../src/core/node/notices.ts";
import type { Answer } from "../../../../src/core/peers/control-planes.ts";
import type { RejoinInput } from "../../../../src/subsystems/recovery/plan.ts";
import { type LostDataDeps, replaceLostData } from "../../../../src/subsystems/recovery/replace-lost-data.ts";
import { aPreparation } from "../../../support/bootstrap-input.ts";

const cluster = { id: "c", epoch: 1 };
const loss = "the data is missing";

const responds = (name: string, change: Partial<DatastoreCopy> = {}): Answer => ({
  name,
  address: `${name}:6400`,
  copy: {
    id: name,
    name,
    cluster,
    addresses: [`192.0.2.${name.slice(1)}`],
    engine: "etcd",
    log: { term: 2, index: 9 },
    quorum: true,
    rejoining: false,
    now: 0,
    ...change,
  },
});
const silent = (name: string): Answer => ({ name, address: `${name}:6400`, problem: "no response" });
const waiting = (name: string, change: Partial<DatastoreCopy> = {}) => responds(name, { quorum: false, ...change });

async function reconcile({
  others = [responds("n2"), responds("n3")],
  state = "active",
  serves = false,
  isBusy = false,
}) {
  const self = {
    id: "own",
    clusterId: "c",
    node: aPreparation({ kubernetes: false, config: { "datastore-type": "etcd" } }).input,
  };
  const own = { peerUrls: [ownPeerUrl(self.node.spec, etcdSpec(self.node.spec))], health: { ok: serves } };
  const notices = createNotices();
  const started: RejoinInput[] = [];
  const deps = {
    member: () => self,
    isBusy: () => isBusy,
    findLoss: async () => loss,
    copies: {
      epoch: () => ({ cluster }),
      others: async () => others,
      clientFor: async () => ({ membership: async () => ({ state, epoch: 1, incarnation: 1 }) }),
    },
    etcdMembers: async () => ({ members: [own], quorum: { has: true } }),
    runner: { start: ({ input }: { input: RejoinInput }) => ({ result: Promise.resolve(started.push(input)) }) },
    audit: { record: () => {} },
    notices,
    log: { warn: () => {} },
    now: () => Date.UTC(2026, 0, 2, 3, 4, 5),
  };
  await replaceLostData(deps as unknown as LostDataDeps).reconcile(AbortSignal.timeout(10_000));
  return { started, notice: notices.all()[0]?.message };
}

describe("replaceLostData", () => {
  test("joins the members that have a quorum, and keeps the old data", async () => {
    const { started, notice } = await reconcile({});
    expect(started).toHaveLength(1);
    expect(started[0]?.backup).toMatch(/\/etcd\/damaged-20260102T030405Z$/);
    expect(started[0]?.after.spec.datastore).toMatchObject({
      initialCluster: { state: "existing", peers: { n2: "https://192.0.2.2:2380", n3: "https://192.0.2.3:2380" } },
    });
    expect(notice).toBeUndefined();
  });

  test.each([
    ["the node is being removed", { state: "leaving" }],
    ["the member still serves", { serves: true }],
    ["an operation runs", { isBusy: true }],
    ["it is the only member", { others: [] }],
    ["the quorum is another cluster's", { others: [responds("n2", { cluster: { id: "other", epoch: 1 } })] }],
    ["the quorum is in a later epoch", { others: [responds("n2", { cluster: { id: "c", epoch: 2 } })] }],
  ])("changes nothing when %s", async (_when, situation) => {
    expect((await reconcile(situation)).started).toEqual([]);
  });

  test.each([
    [[waiting("n2"), silent("n3")], "Start n3; if that is not possible, run 'k8s recover' on n2"],
    [[waiting("n2")], "so run 'k8s recover' on n2"],
    [[waiting("n2", { loss }), waiting("n3")], "so run 'k8s recover' on n3"],
    [[waiting("n2", { loss })], "so restore a snapshot"],
    [[waiting("n2"), waiting("n3")], "Run 'k8s status' on one of n2, n3"],
  ])("changes nothing without a quorum, and says what to do (%#)", async (others, advice) => {
    expect(await reconcile({ others })).toEqual({ started: [], notice: expect.stringContaining(advice) });
  });
});
