import { type AuditResponse, endpoints, type UserToken } from "@k8sd/api-types";
import { afterAll, beforeAll, describe, expect, test } from "vitest";
import { parse } from "yaml";
import { asRoot } from "../membership/join/clients.ts";
import { bootstrap, createNode, type TestNode } from "../membership/join/nodes.ts";

const day = 86_400e9;

let node: TestNode;
beforeAll(async () => {
  node = await createNode("n1");
  await bootstrap(node);
});
afterAll(() => node[Symbol.asyncDispose]());

const call = <T>({ method, path }: { method: string; path: string }, body?: object) =>
  asRoot<T>(node, method, path, body);

async function create(user: string, more: object = {}) {
  const request = { user, groups: ["dev"], ttl: 30 * day, ...more };
  const { kubeconfig, token } = await call<{ kubeconfig: string; token: UserToken }>(
    endpoints.createUserKubeconfig,
    request,
  );
  const config = parse(kubeconfig);
  return { ...token, config, secret: config.users[0].user.token as string };
}

/** Asks as kube-apiserver does. */
async function userOf(token: string): Promise<unknown> {
  const { text } = await node.call("POST", endpoints.reviewToken.path, { spec: { token } });
  return JSON.parse(text).status.user.username;
}

async function listed(user: string): Promise<readonly UserToken[]> {
  const { tokens } = await call<{ tokens: UserToken[] }>(endpoints.listUserTokens);
  return tokens.filter((token) => token.user === user);
}

describe("a user's kubeconfig", () => {
  test("has a token of its own, no key, and names that differ between users", async () => {
    const [ann, again] = [await create("ann", { server: "k8s.example:6443" }), await create("ann")];
    expect(again.secret).not.toBe(ann.secret);
    expect(await userOf(ann.secret)).toBe("ann");
    expect(ann.config.users).toEqual([{ name: expect.stringMatching(/^ann@k8s-\w{8}$/), user: { token: ann.secret } }]);
    expect(ann.config.clusters[0].cluster.server).toBe("https://k8s.example:6443");
    expect(Date.parse(ann.expires ?? "") - Date.now()).toBeCloseTo(30 * 86_400_000, -6);
  });

  test("ends when it expires", async () => {
    const { secret } = await create("bea", { ttl: 1e9 });
    await expect.poll(() => userOf(secret), { timeout: 30_000 }).toBeUndefined();
    expect(await listed("bea")).toEqual([]);
  });

  test("is revoked by its ID, or with all tokens of its user, and audited without its secret", async () => {
    const [first, second, other] = [await create("cem"), await create("cem"), await create("cemal")];
    const apiToken = () => call<{ token: string }>(endpoints.createAuthToken, { username: "cem", groups: ["dev"] });
    const { token } = await apiToken();
    const users = () => Promise.all([first.secret, second.secret, token, other.secret].map(userOf));
    expect(await listed("cem")).toHaveLength(3);
    await call(endpoints.revokeUserTokens, { user: "cem", id: first.id });
    expect(await users()).toEqual([undefined, "cem", "cem", "cemal"]);
    expect(await apiToken()).toEqual({ token });
    await call(endpoints.revokeUserTokens, { user: "cem" });
    expect(await users()).toEqual([undefined, undefined, undefined, "cemal"]);
    const { entries } = await call<AuditResponse>(endpoints.audit, {});
    const actions = entries.filter(({ details }) => details.id === first.id).map(({ action }) => action);
    expect(actions.toSorted()).toEqual(["auth-token.create", "auth-token.revoke"]);
    expect(JSON.stringify(entries)).not.toContain(first.secret);
  });

  test("is not revoked by an empty ID or another user's name", async () => {
    const { id, secret } = await create("dan");
    for (const body of [{ user: "dan", id: "" }, { user: "Dan" }, { user: "ann", id }]) {
      expect((await node.call("DELETE", endpoints.revokeUserTokens.path, body)).status).toBe(404);
    }
    expect(await userOf(secret)).toBe("dan");
  });

  test.each([
    [{ user: "" }, "not a user name"],
    [{ user: "ann\u001b[2J" }, "not a user name"],
    [{ user: "system:node:n1" }, "reserves"],
    [{ groups: ["dev,ops"] }, "Repeat --group"],
    [{ groups: [" dev"] }, "not a group name"],
    [{ ttl: 0 }, "lifetime"],
    [{ ttl: 3_651 * day }, "lifetime"],
  ])("is refused for %j", async (change, reason) => {
    const body = { user: "eva", ttl: day, ...change };
    const { status, json } = await node.call("POST", endpoints.createUserKubeconfig.path, body);
    expect([status, json.error]).toEqual([400, expect.stringContaining(reason)]);
  });
});

test("the kubeconfig for OIDC has the settings of the last change, and no secret", async () => {
  const oidc = { issuer: "https://id.example", "client-id": "k8s", "username-claim": "email" };
  await call(endpoints.updateClusterConfig, { config: { oidc } });
  const { kubeconfig } = await call<{ kubeconfig: string }>(endpoints.oidcKubeconfig, {});
  const args = [
    "get-token",
    "--oidc-issuer-url=https://id.example",
    "--oidc-client-id=k8s",
    "--oidc-extra-scope=email",
  ];
  expect(parse(kubeconfig).users[0].user).toEqual({ exec: expect.objectContaining({ args }) });
});
