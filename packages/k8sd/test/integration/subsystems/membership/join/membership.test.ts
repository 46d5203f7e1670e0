import type { Datastore } from "@k8sd/datastore/client/datastore.ts";
import { expect, test } from "vitest";
import { clusterKey, memberKey, nameKey, type StoredMember } from "../../../../../src/core/ledger/records.ts";
import { type JoinTokenRecord, tokenKey } from "../../../../../src/core/ledger/token-rules.ts";
import { datastoreOf } from "./datastore-of.ts";
import { bootstrap, createNode, joinCluster, membersOf, type TestNode, token } from "./nodes.ts";

async function change<T>(datastore: Datastore, key: string, to: (value: T) => T | undefined): Promise<void> {
  const { kvs } = await datastore.range({ key });
  const next = to(JSON.parse(Buffer.from(kvs[0]?.value ?? "").toString()) as T);
  const op = next === undefined ? ({ op: "delete", range: { key } } as const) : undefined;
  await datastore.txn({ success: [op ?? { op: "put", key, value: JSON.stringify(next) }] });
}

const idOf = async (founder: TestNode, name: string): Promise<string> => {
  const { json } = await founder.call("GET", "/1.0/k8sd/members");
  const { members } = json.metadata as { members: { id: string; name: string }[] };
  return members.find((member) => member.name === name)?.id ?? "";
};

const membership = async (node: TestNode): Promise<string> => {
  const { json } = await node.call("GET", "/1.0/k8sd/status");
  const { status } = json.metadata as { status: { conditions: { name: string; reason: string; message: string }[] } };
  const found = status.conditions.find(({ name }) => name === "Membership");
  return found === undefined ? "" : `${found.reason}: ${found.message}`;
};
const isMember = async (node: TestNode) => (await node.call("GET", "/1.0/k8sd/node")).status === 200;

test("a node that is missing in recovered data does not clean up: it reports what to do, or finishes its join again", async () => {
  await using founder = await createNode("n1");
  await bootstrap(founder);
  await using later = await createNode("later");
  await using again = await createNode("again");
  await using joining = await createNode("joining");
  const order = { name: "", worker: true, ttl: 0, uses: 3 };
  const joinToken = await token(founder, order);
  for (const node of [later, again, joining]) expect((await joinCluster(node, joinToken)).json.error).toBe("");
  const ids = await Promise.all(["later", "again", "joining"].map((name) => idOf(founder, name)));
  const [laterId = "", againId = "", joiningId = ""] = ids;
  await using datastore = await datastoreOf(founder);
  let tokenId = "";
  await change<StoredMember>(datastore, memberKey(joiningId), (member) => {
    tokenId = member.token ?? "";
    return { ...member, state: "joining" };
  });
  await change<JoinTokenRecord>(datastore, tokenKey(tokenId), (record) => ({
    ...record,
    used: record.used - 1,
    holds: { [joiningId]: Date.now() + 600_000 },
  }));
  await change<StoredMember>(datastore, memberKey(againId), (member) => ({
    ...member,
    state: "removed",
    incarnation: 0,
  }));
  await change<StoredMember>(datastore, memberKey(laterId), () => undefined);
  await change(datastore, nameKey("later"), () => undefined);
  await change<{ epoch: number }>(datastore, clusterKey, (cluster) => ({ ...cluster, epoch: 2 }));

  const told = /^RecoveredFromOlderCopy: .*epoch 2.*'k8s leave' on this node/;
  for (const node of [later, again]) await expect.poll(() => membership(node), { timeout: 120_000 }).toMatch(told);
  await expect.poll(() => membersOf(founder), { timeout: 120_000 }).toMatchObject({ joining: "active" });
  for (const node of [later, again, joining]) expect(await isMember(node)).toBe(true);

  // The reported command solves the problem.
  await later.call("POST", "/1.0/k8sd/cluster/leave", { force: false, timeout: 0 });
  await expect.poll(() => isMember(later), { timeout: 120_000 }).toBe(false);
  expect((await joinCluster(later, await token(founder, order))).json.error).toBe("");
  expect(await membersOf(founder)).toMatchObject({ n1: "active", later: "active", joining: "active" });
  expect(await membership(later)).toBe("");
});
