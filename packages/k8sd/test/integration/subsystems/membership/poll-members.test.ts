import { generateKeyPairSync } from "node:crypto";
import type { IncomingMessage, ServerResponse } from "node:http";
import { text } from "node:stream/consumers";
import type { ClusterMember } from "@k8sd/api-types";
import { expect, test } from "vitest";
import { emptyClusterConfig } from "../../../../src/core/config/types.ts";
import { listenTls } from "../../../../src/core/http/listeners.ts";
import { createKnownConfig } from "../../../../src/core/node/cluster-config.ts";
import { createNodeKey } from "../../../../src/core/node/key.ts";
import { changeNode } from "../../../../src/core/node/spec.ts";
import { openNodeDb } from "../../../../src/core/node-db/node-db.ts";
import { createRoster } from "../../../../src/core/peers/roster.ts";
import { fingerprint } from "../../../../src/core/pki/fingerprint.ts";
import { pollMembers } from "../../../../src/subsystems/membership/poll-members.ts";
import { aBootstrapInput } from "../../../support/bootstrap-input.ts";
import { keyPair } from "../../core/http/fixtures.ts";

const signal = () => AbortSignal.timeout(240_000);

/** A worker and a control plane that answers its requests. */
async function aWorker() {
  const nodeKey = createNodeKey(generateKeyPairSync("ec", { namedCurve: "P-256" }).privateKey);
  const own: ClusterMember = {
    id: nodeKey.id,
    name: "w1",
    addresses: ["10.0.0.9"],
    "k8sd-address": "10.0.0.9:6400",
    role: "worker",
    state: "active",
    "pod-cidrs": [],
    key: nodeKey.fingerprint,
  };
  const asked: string[] = [];
  const answer = async (request: IncomingMessage, response: ServerResponse) => {
    const body = await text(request);
    asked.push(`${request.method} ${request.url}${body === "" ? "" : ` ${body}`}`);
    if (request.method === "POST") own["mesh-peer"] = (JSON.parse(body) as { "mesh-peer": string })["mesh-peer"];
    const config = { epoch: 1, revision: 8, config: { kubelet: { "cluster-domain": "a.local" } } };
    const listed = { members: [own], "api-servers": [], "datastore-type": "etcd", "cluster-config": config };
    const metadata = request.method === "POST" ? { pki: {} } : listed;
    response.end(JSON.stringify({ type: "sync", status: "Success", status_code: 200, error: "", metadata }));
  };
  const pair = keyPair("n1");
  const server = await listenTls({ host: "127.0.0.1", port: 0, ...pair }, (request, response) => {
    void answer(request, response);
  });
  const base = aBootstrapInput({ kubernetes: false });
  const moved = { name: "w1", role: "worker", addresses: ["10.0.0.9"] } as const;
  const via = { fingerprint: fingerprint(pair.cert), addresses: [server.address], apiServers: [] };
  const roster = createRoster(nodeKey.fingerprint, { read: () => [], write: () => {} }, Date.now);
  const mesh = { current: false, isCurrent: () => mesh.current };
  const input = changeNode({ ...base, nodeId: nodeKey.id, via }, { ...moved, k8sdAddress: "10.0.0.9:6400" });
  const db = openNodeDb(":memory:");
  const config = createKnownConfig(db);
  const poll = pollMembers(() => input, { roster, mesh, config, nodeKey, now: Date.now });
  return { poll, asked, mesh, roster, config, nodeKey, [Symbol.asyncDispose]: () => server.close(0) };
}

test("a worker reports its peer ID once when its record has none", async () => {
  await using worker = await aWorker();
  await worker.poll.reconcile(signal());
  await worker.poll.reconcile(signal());
  const said = worker.asked.filter((request) => request.startsWith("POST"));
  expect(said).toEqual([expect.stringContaining(`"mesh-peer":"${worker.nodeKey.meshPeer}"`)]);
  expect(worker.roster.members()).toMatchObject([{ name: "w1", meshPeer: worker.nodeKey.meshPeer }]);
});

test("a worker takes the cluster's configuration unless it knows a newer one", async () => {
  await using worker = await aWorker();
  await worker.poll.reconcile(signal());
  const heard = { epoch: 1, revision: 8, config: { kubelet: { "cluster-domain": "a.local" } } };
  expect(worker.config.current()).toMatchObject(heard);
  const newer = { ...heard, revision: 9, config: emptyClusterConfig() };
  worker.config.hear(newer);
  await worker.poll.reconcile(signal());
  expect(worker.config.current()).toEqual(newer);
});

test("a worker polls at its start, and then only while the mesh does not deliver the members", async () => {
  await using worker = await aWorker();
  worker.mesh.current = true;
  const round = async () => {
    worker.asked.length = 0;
    await worker.poll.reconcile(signal());
    return worker.asked.filter((request) => request.startsWith("GET")).length;
  };
  expect([await round(), await round(), await round()]).toEqual([1, 0, 0]);
  worker.mesh.current = false;
  expect(await round()).toBe(1);
});
