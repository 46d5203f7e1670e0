import { readFile } from "node:fs/promises";
import { join } from "node:path";
import { afterAll, beforeAll, describe, expect, test, vi } from "vitest";
import { expectSameAnswers, type Known, knownOf, releasedFile, releases } from "../../../../../test/released/known.ts";
import { decodeJoinToken, encodeJoinToken } from "../../../src/core/ledger/join-token.ts";
import { createNode, joinCluster, membersOf, type TestNode } from "../subsystems/membership/join/nodes.ts";
import { unpackControlPlane } from "./disk.ts";

describe.for(releases)("a control plane of %s", (release) => {
  let node: TestNode;
  let known: Known;
  beforeAll(async () => {
    node = await createNode("n1", (paths, address) => unpackControlPlane(release, paths, address));
    const text = JSON.stringify(await knownOf(release, "control-plane-loopback"));
    known = JSON.parse(text.replaceAll("127.0.0.1:6400", node.address));
    // The daemon updates this release's datastore service soon after its start, and writes fail meanwhile.
    if (release === "e00997b8") await vi.waitFor(isUpdated, { timeout: 60_000 });
  });
  afterAll(() => node?.[Symbol.asyncDispose]());

  async function isUpdated() {
    const { json } = await node.call("GET", "/1.0/k8sd/operations");
    const operations = expect.arrayContaining([expect.objectContaining({ kind: "update", state: "done" })]);
    expect(json).toMatchObject({ metadata: { operations } });
  }

  test("keeps its members, configuration, tokens and operations", async () => {
    const { "/1.0/k8sd/datastore": _otherPort, ...answers } = known.answers;
    await expectSameAnswers({ answers }, async (path) => (await node.call("GET", path)).json);
  });

  test("keeps a line that was added to an argument file by hand", async () => {
    const args = await readFile(join(node.paths.args, "k8s-datastore"), "utf8");
    expect(args).toContain('# kept by hand\n--watch-progress-notify-interval="7s"\n');
  });

  test("accepts its tokens", async () => {
    const review = { apiVersion: "authentication.k8s.io/v1", kind: "TokenReview", spec: { token: known.authToken } };
    const { json } = await node.call("POST", "/1.0/kubernetes/auth/webhook", review);
    expect(json).toMatchObject({ status: { user: { username: "kept-user", groups: ["kept-group"] } } });
    const header = { "capi-auth-token": known.capiToken };
    const ticket = await node.call("POST", "/1.0/x/capi/generate-join-token", { worker: true }, header);
    expect(ticket.json).toMatchObject({ error: "", metadata: { token: expect.any(String) } });
    await using worker = await createNode("w1");
    const token = encodeJoinToken({ ...decodeJoinToken(known.joinToken), addresses: [node.address] });
    expect((await joinCluster(worker, token)).json.error).toBe("");
    expect(await membersOf(node)).toMatchObject({ n1: "active", w1: "active" });
  });
});

describe.for(releases)("a snapshot of %s", (release) => {
  test("can be restored with its key on a machine without a cluster", async () => {
    await using node = await createNode("n1");
    const key = await readFile(releasedFile(release, "snapshot.key"), "utf8");
    const request = { path: releasedFile(release, "snapshot"), key, name: "n1", address: node.address };
    const { json } = await node.call("POST", "/1.0/k8sd/snapshots/restore/plan", request);
    expect(json).toMatchObject({ error: "", metadata: { mode: "new", engine: "sqlite", kept: ["w1"] } });
  });
});
