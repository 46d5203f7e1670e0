import { AppError } from "@k8sd/lib/app-error.ts";
import { pino } from "pino";
import { afterEach, beforeEach, expect, test } from "vitest";
import type { StoredMember } from "../../../../../src/core/ledger/records.ts";
import type { PeerClient } from "../../../../../src/core/peers/client.ts";
import { createDeadNodes } from "../../../../../src/subsystems/membership/remove/remove-dead-nodes.ts";
import { type ControlPlane, createTestCluster, signal, type TestCluster } from "../tokens/support.ts";

const hour = 3_600_000;
const key = "k8sd/v1alpha/lifecycle/remove-dead-nodes-after";

let cluster: TestCluster;
let one: ControlPlane;
beforeEach(async () => {
  cluster = await createTestCluster();
  one = cluster.controlPlane();
  for (const name of ["n2", "n3"]) await member(name, "control-plane");
  await member("w1", "worker");
});
afterEach(() => cluster[Symbol.asyncDispose]());

async function member(name: string, role: StoredMember["role"]): Promise<void> {
  const record = { id: name, name, role, state: "active", addresses: [], k8sdAddress: `${name}:6400` };
  const stored = { ...record, publicKeyFingerprint: "", incarnation: 1, versions: {}, changedAt: 0 };
  await one.datastore.txn({ success: [{ op: "put", key: `k8sd/members/${name}`, value: JSON.stringify(stored) }] });
}

async function annotate(text: string | undefined): Promise<void> {
  const config = { ...(await one.ledger.config(signal())), annotations: text === undefined ? {} : { [key]: text } };
  await one.datastore.txn({ success: [{ op: "put", key: "k8sd/config", value: JSON.stringify(config) }] });
}

/** A control plane that has seen w1 dead for 30 hours. n2 has seen it dead for `theirHours`, and n3 does not answer. */
function watching(options: {
  readonly theirHours: number;
  readonly dead?: readonly string[];
  readonly spared?: string;
  readonly refuses?: boolean;
}) {
  const { dead = ["w1"] } = options;
  const removed: string[] = [];
  const asked: string[] = [];
  const { datastore, audit } = cluster.controlPlane();
  const connections = {
    datastore: async () => datastore,
    kube: () => Promise.reject(new Error("there is no Kubernetes here")),
    renew: () => {},
    [Symbol.asyncDispose]: async () => {},
  };
  const deadNodes = createDeadNodes({
    watch: { look: () => new Map(dead.map((id) => [id, 30 * hour])) },
    link: async (address) => {
      asked.push(address);
      const ask = async () => {
        if (address.startsWith("n3")) throw new AppError("unavailable", "no answer");
        return { members: dead.map((id) => ({ id, "dead-ms": options.theirHours * hour })) };
      };
      return { ask } as unknown as Pick<PeerClient, "ask">;
    },
    isSpared: async (name) => name === options.spared,
    connections: () => connections,
    remove: ({ name, force }) => {
      removed.push(`${name}${force ? " by force" : ""}`);
      return {
        result: options.refuses ? Promise.reject(new AppError("conflict", "etcd needs it")) : Promise.resolve(),
      };
    },
    audit,
    log: pino({ level: "silent" }),
  });
  return { deadNodes, removed, asked, audit };
}

test("a member that a majority has seen dead for long enough is removed without force and audited", async () => {
  await annotate("24h");
  const { deadNodes, removed, asked, audit } = watching({ theirHours: 25 });
  await deadNodes.controller("founder").reconcile(signal());
  expect(removed).toEqual(["w1"]);
  expect(new Set(asked)).toEqual(new Set(["n2:6400", "n3:6400"]));
  expect(audit.latest(10).map(({ action, outcome }) => [action, outcome])).toEqual([
    ["member.remove-dead", "ok"],
    ["member.remove-dead", "begun"],
  ]);
});

test("no member is removed and no peer asked when automatic removal is off or not due", async () => {
  for (const text of [undefined, "false", "48h"]) {
    await annotate(text);
    const { deadNodes, removed, asked } = watching({ theirHours: 99 });
    await deadNodes.controller("founder").reconcile(signal());
    expect([removed, asked]).toEqual([[], []]);
  }
});

test("no member is removed while a peer has seen it recently or it is spared", async () => {
  await annotate("24h");
  for (const options of [{ theirHours: 23 }, { theirHours: 99, spared: "w1" }]) {
    const { deadNodes, removed } = watching(options);
    await deadNodes.controller("founder").reconcile(signal());
    expect(removed).toEqual([]);
  }
});

test("a spared member does not protect another dead one", async () => {
  await annotate("24h");
  await member("w2", "worker");
  const { deadNodes, removed } = watching({ theirHours: 25, dead: ["w1", "w2"], spared: "w1" });
  await deadNodes.controller("founder").reconcile(signal());
  expect(removed).toEqual(["w2"]);
});

test("a failed removal is audited with its reason", async () => {
  await annotate("24h");
  const { deadNodes, audit } = watching({ theirHours: 25, refuses: true });
  await expect(deadNodes.controller("founder").reconcile(signal())).rejects.toThrow("etcd needs it");
  expect(audit.latest(1)).toMatchObject([{ action: "member.remove-dead", outcome: "etcd needs it" }]);
});
