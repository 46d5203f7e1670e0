import { endpoints, type RestorePlan } from "@k8sd/api-types";
import { expect, test, vi } from "vitest";
import { readRevoked } from "../../../../../src/subsystems/backup/restore/copy-revocations.ts";
import { aGuest, asRoot, aWorker, isTrusted, signal } from "../../membership/join/clients.ts";
import { bootstrap, createNode, membersOf } from "../../membership/join/nodes.ts";

vi.mock("../../../../../src/subsystems/backup/worker-argv.ts", async (original) => ({
  ...(await original<object>()),
  ...(await import("../../../../support/snapshot-worker.ts")).snapshotWorkerFromSources,
}));

test("a restore keeps removals and revocations, and revokes join tokens", async () => {
  await using founder = await createNode("n1");
  await bootstrap(founder);
  const call = <T>({ method, path }: { method: string; path: string }, body?: object) =>
    asRoot<T>(founder, method, path, body);
  const tokenOf = async (username: string) =>
    (await call<{ token: string }>(endpoints.createAuthToken, { username })).token;
  const isValid = async (token: string) =>
    (await founder.call("POST", endpoints.reviewToken.path, { spec: { token } })).status === 200;
  const isCapiToken = async (token: string) =>
    (await founder.call("POST", endpoints.capiCreateJoinToken.path, { worker: true }, { "capi-auth-token": token }))
      .status === 200;

  const [stolen, kept] = [await aWorker(founder, "stolen"), await aWorker(founder, "kept")];
  const guest = await aGuest(founder, "guest");
  const [revoked, valid] = [await tokenOf("ann"), await tokenOf("bob")];
  const kubeconfigToken = async (user: string) => {
    const { kubeconfig } = await call<{ kubeconfig: string }>(endpoints.createUserKubeconfig, { user, ttl: 3_600e9 });
    return /token: (\S+)/.exec(kubeconfig)?.[1] ?? "";
  };
  const [cem, dan] = [await kubeconfigToken("cem"), await kubeconfigToken("dan")];
  await call(endpoints.setCapiAuthToken, { token: "old" });
  const { key } = await call<{ key: string }>(endpoints.createSnapshotKey, { replace: true });
  const { path } = await call<{ path: string }>(endpoints.saveSnapshot, {});

  await call(endpoints.removeNode, { name: "stolen", force: true });
  await call(endpoints.setCapiAuthToken, { token: "new" });
  await call(endpoints.revokeAuthToken, { token: revoked });
  await call(endpoints.revokeUserTokens, { user: "cem" });
  // The node has its copy before a restore asks, when the datastore may be lost.
  await vi.waitUntil(async () => {
    const { nodes, records } = await readRevoked(founder.paths);
    // The records are those of the Cluster API token, of ann and of cem.
    return Object.keys(nodes).length === 1 && Object.keys(records).length === 3;
  }, 60_000);
  expect(await call<RestorePlan>(endpoints.planRestore, { path, key })).toMatchObject({
    kept: ["kept"],
    "removed-since": ["stolen"],
  });
  await call(endpoints.restoreSnapshot, { path, key });

  expect(await membersOf(founder)).toEqual({ n1: "active", kept: "active" });
  await expect.poll(() => isTrusted(kept), { timeout: 60_000 }).toBe(true);
  expect(await isTrusted(stolen)).toBe(false);
  await expect(stolen.link.ask("renewMember", { requests: {} }, signal())).rejects.toMatchObject({ kind: "forbidden" });
  await expect(guest.reserve()).rejects.toThrow("the token was revoked");
  expect([await isValid(revoked), await isValid(valid)]).toEqual([false, true]);
  expect([await isValid(cem), await isValid(dan)]).toEqual([false, true]);
  expect(await tokenOf("ann")).not.toBe(revoked);
  expect([await isCapiToken("old"), await isCapiToken("new")]).toEqual([false, true]);
  const { entries } = await call<{ entries: { action: string; outcome: string }[] }>(endpoints.audit, {});
  const done = entries.flatMap(({ action, outcome }) => (outcome === "ok" ? [action] : []));
  expect(done).toEqual(
    expect.arrayContaining(["member.remove", "auth-token.revoke", "capi-token.set", "snapshot.restore"]),
  );
});
