import { expect, test } from "vitest";
import type { LocalNode } from "../../../../../src/core/node/record.ts";
import { createUpdateTurn } from "../../../../../src/subsystems/configuration/apply/control-plane-turn.ts";
import { createTestCluster } from "../../membership/tokens/support.ts";

const signal = AbortSignal.timeout(240_000);
const waiting = { kind: "waiting", reason: "c1 is still trying it" };

async function twoControlPlanes() {
  const cluster = await createTestCluster();
  const { datastore } = cluster.controlPlane();
  const names = ["c1", "c2"];
  const members = () =>
    names.map((name) => ({ id: name, name, role: "control-plane", state: "active", addresses: [] }) as const);
  const start = (name: string) => {
    const node = { nodeId: name, name, role: "control-plane", kubernetes: false } as LocalNode;
    const turn = createUpdateTurn({ members });
    const changes = [{ service: "kube-apiserver" }];
    return {
      take: (update: () => Promise<string | undefined> = async () => undefined, revision = 1) =>
        turn.take(datastore, { node, changes, version: { revision, version: "1" } }, update, signal),
      finish: () => turn.finish(async () => datastore, node, signal),
    };
  };
  return {
    start,
    remove: (name: string) => names.splice(names.indexOf(name), 1),
    expireLock: () => datastore.txn({ success: [{ op: "delete", range: { key: "k8sd/locks/update" } }] }, { signal }),
    [Symbol.asyncDispose]: () => cluster[Symbol.asyncDispose](),
  };
}

test("a second control plane does not try a configuration after the lock of the first has expired", async () => {
  await using cluster = await twoControlPlanes();
  const [c1, c2] = [cluster.start("c1"), cluster.start("c2")];
  await c1.take(async () => {
    await cluster.expireLock();
    expect(await c2.take()).toEqual(waiting);
    return "unknown flag";
  });
  expect(await c2.take()).toMatchObject({ kind: "refused", refused: { node: "c1", reason: "unknown flag" } });
});

test("the next control plane continues when the first has finished, also after its restart", async () => {
  await using cluster = await twoControlPlanes();
  const c2 = cluster.start("c2");
  await cluster.start("c1").take();
  await c2.finish();
  expect(await c2.take()).toEqual(waiting);
  await cluster.start("c1").finish();
  expect(await c2.take()).toEqual({ kind: "done" });
});

test("an unfinished trial blocks neither a later configuration nor a cluster without its node", async () => {
  await using cluster = await twoControlPlanes();
  const [c1, c2] = [cluster.start("c1"), cluster.start("c2")];
  await c1.take();
  expect(await c2.take(undefined, 2)).toEqual({ kind: "done" });
  cluster.remove("c2");
  expect(await c1.take(undefined, 2)).toEqual({ kind: "done" });
});
