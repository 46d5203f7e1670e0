import { readFile } from "node:fs/promises";
import { createServer } from "node:https";
import { join } from "node:path";
import { type AuthorityRotation, endpoints } from "@k8sd/api-types";
import { expect, test, vi } from "vitest";
import { pemDecode } from "../../../../../src/core/pki/pem.ts";
import { call } from "../../../core/http/fixtures.ts";
import { aGuest, asRoot } from "../../membership/join/clients.ts";
import {
  bootstrap,
  createNode,
  freePort,
  joinCluster,
  membersOf,
  type TestNode,
  token,
} from "../../membership/join/nodes.ts";

vi.mock("../../../../../src/subsystems/backup/worker-argv.ts", async (original) => ({
  ...(await original<object>()),
  ...(await import("../../../../support/snapshot-worker.ts")).snapshotWorkerFromSources,
}));

const path = "/1.0/k8sd/certificates/rotation";
const worker = { name: "", worker: true, ttl: 0 };

async function stateOf({ call }: TestNode): Promise<AuthorityRotation> {
  return (await call("GET", path)).json.metadata as AuthorityRotation;
}

test("a control plane and a worker that was off replace their CAs, after which nothing of a stolen disk works", async () => {
  await using founder = await createNode("n1");
  await bootstrap(founder);
  await using away = await createNode("w1");
  expect((await joinCluster(away, await token(founder, worker))).json.error).toBe("");
  const authorities = async () =>
    Promise.all(
      [founder, away].map(async ({ paths }) =>
        pemDecode("CERTIFICATE", await readFile(join(paths.pki, "ca.crt"), "utf8")),
      ),
    );
  const [[old]] = (await authorities()) as [Buffer[]];
  const { clusterCert, clusterKey } = founder.paths;
  const stolen = { cert: await readFile(clusterCert, "utf8"), key: await readFile(clusterKey, "utf8") };
  const guest = await aGuest(founder, "guest");
  const user = { username: "ann", groups: ["system:masters"] };
  const bearer = await asRoot<{ token: string }>(founder, "POST", endpoints.createAuthToken.path, user);
  await asRoot(founder, "POST", endpoints.createUserKubeconfig.path, { user: "bea", ttl: 3_600e9 });
  const port = await freePort();
  const invitation = await asRoot<{ token: string }>(founder, "POST", endpoints.createInvitation.path, { port });
  const { key } = await asRoot<{ key: string }>(founder, "POST", endpoints.createSnapshotKey.path, { replace: true });
  const snapshot = await asRoot<{ path: string }>(founder, "POST", endpoints.saveSnapshot.path, {});
  await away.stop();
  expect((await founder.call("POST", path, {})).json.error).toBe("");
  const wait = { timeout: 200_000, interval: 500 };
  await vi.waitFor(
    async () => expect(await stateOf(founder)).toMatchObject({ phase: "trust", "waiting-for": ["w1"] }),
    wait,
  );
  await founder.stop();
  await founder.start();
  await away.start();
  await vi.waitFor(async () => expect(await stateOf(founder)).toHaveProperty("finish-from"), wait);
  expect((await founder.call("POST", path, { action: "finish" })).json.error).toContain("Pods may still use tokens");
  await away.stop();
  expect((await founder.call("POST", path, { action: "finish", force: true })).json.error).toBe("");
  await vi.waitFor(
    async () => expect(await stateOf(founder)).toMatchObject({ phase: "done", "waiting-for": ["w1"] }),
    wait,
  );
  // The worker still pins the old certificate of k8sd's API.
  await founder.stop();
  await founder.start();
  await away.start();
  await vi.waitFor(async () => expect((await stateOf(founder)).phase).toBe("none"), wait);
  const [ours, theirs] = await authorities();
  expect(ours).toHaveLength(1);
  expect(theirs).toEqual(ours);
  expect(ours).not.toContainEqual(old);
  await using later = await createNode("w2");
  expect((await joinCluster(later, await token(founder, worker))).json.error).toBe("");
  expect(await membersOf(founder)).toEqual({ n1: "active", w1: "active", w2: "active" });

  // A snapshot from before brings back neither the old keys nor the tokens.
  await later.stop();
  await asRoot(founder, "POST", endpoints.restoreSnapshot.path, { path: snapshot.path, key });
  await vi.waitFor(async () => expect((await stateOf(founder))?.phase).toBe("none"), wait);
  expect(await authorities()).toEqual([ours, ours]);
  expect(await readFile(clusterCert, "utf8")).not.toBe(stolen.cert);
  await expect(guest.reserve()).rejects.toThrow("the token was revoked");
  expect((await founder.call("POST", endpoints.reviewToken.path, { spec: bearer })).status).toBe(401);
  expect(await asRoot(founder, "GET", endpoints.listUserTokens.path)).toEqual({ tokens: [] });
  await asRoot(founder, "POST", endpoints.createInvitation.path, { port });
  const body = { token: invitation.token, hostname: "thief" };
  expect((await call(`127.0.0.1:${port}`, "POST", "/cluster/api/v2.0/join", { body })).text).toMatch(/invalid token/i);

  // A server with the old key, at the control plane's address, gets connections of the worker and no request.
  await founder.stop();
  await away.stop();
  const seen = { connections: 0, requests: 0 };
  const impostor = createServer(stolen, (_request, response) => {
    seen.requests += 1;
    response.end();
  }).on("connection", () => {
    seen.connections += 1;
  });
  impostor.listen(Number(founder.address.split(":")[1]), "127.0.0.1");
  await away.start();
  await vi.waitUntil(() => seen.connections > 10, wait).finally(() => impostor.close());
  expect(seen.requests).toBe(0);
});
