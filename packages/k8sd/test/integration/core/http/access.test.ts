import { Agent } from "node:https";
import { type EndpointSpec, endpoints } from "@k8sd/api-types";
import { afterAll, beforeAll, describe, expect, test } from "vitest";
import { call, type Fakes, fakes, keyOf, keyPair, type Server, serve } from "./fixtures.ts";

const member = keyPair("n1");
const worker = keyPair("w1");
const stranger = keyPair("n2");
const longAgo = keyPair("old", new Date(Date.now() - 10 * 86_400_000));
const now: { apis: Fakes } = { apis: fakes() };
let server: Server;

beforeAll(async () => {
  // Every call uses the current fakes, so that all tests share one server.
  const apis = new Proxy({} as Fakes, { get: (_target, key) => Reflect.get(now.apis, key) });
  server = await serve(apis, { pair: member });
});
afterAll(() => server[Symbol.asyncDispose]());

const trusting = (change: Partial<Fakes> = {}) =>
  fakes({
    identity: () => ({ name: "n1", address: server.tls.address }),
    trustedKeys: () => new Set([keyOf(member.cert), keyOf(longAgo.cert)]),
    workerKeys: () => new Set([keyOf(worker.cert)]),
    ...change,
  });

const callers = ["unix", "member", "worker", "stranger", "nobody"] as const;
/** Listed here again, so that a new endpoint does not admit workers by mistake. */
const forWorkers = ["members", "features", "high-availability", "images/{id}"].map((path) => `GET /1.0/k8sd/${path}`);
const isTrusted = (caller: (typeof callers)[number], { method, path }: EndpointSpec) =>
  caller === "unix" || caller === "member" || (caller === "worker" && forWorkers.includes(`${method} ${path}`));

const ask = (caller: (typeof callers)[number], spec: Pick<EndpointSpec, "method" | "path">, headers = {}) => {
  const client = { member, worker, stranger }[caller as string];
  const to = caller === "unix" ? server.socket : server.tls.address;
  return call(to, spec.method, spec.path.replace("{id}", "op-1"), { headers, ...(client ? { client } : {}) });
};

describe("access to each endpoint", () => {
  const rows = Object.entries(endpoints) as [string, EndpointSpec][];

  test.each(rows)("%s: before the bootstrap", async (_name, spec) => {
    now.apis = trusting({ databaseStatus: () => "Database is not yet initialized" });
    for (const caller of callers) {
      const { status, json } = await ask(caller, spec);
      const refused = status === 503 && json.error === "Database is not yet initialized";
      expect(refused, `${caller} got ${status} ${json.error}`).toBe(!spec.beforeInit);
    }
  });

  test.each(rows)("%s: allowed clients", async (_name, spec) => {
    now.apis = trusting();
    for (const caller of callers) {
      const { status, json } = await ask(caller, spec);
      if (spec.access.endsWith("-token")) expect(status, caller).toBe(401);
      else if (spec.access === "anyone") expect(status, caller).not.toBe(403);
      else if (isTrusted(caller, spec)) expect([401, 403, 501], caller).not.toContain(status);
      else if (spec.access === "monitoring")
        expect([status, json.error], caller).toEqual([401, "missing bearer token"]);
      else expect([status, json.error], caller).toEqual([403, "Forbidden"]);
    }
  });

  test.each(rows)("%s: on a worker", async (_name, spec) => {
    now.apis = trusting({ isWorker: () => true });
    const { status, json } = await ask("unix", spec);
    const refused = status === 403 && json.error === "this action is restricted on workers";
    expect(refused).toBe(["trusted-control-plane", "monitoring"].includes(spec.access));
  });
});

describe("trust over TLS", () => {
  const path = "/1.0/k8sd/node";

  test("requires the node's own address as Host", async () => {
    now.apis = trusting();
    const port = server.tls.address.split(":")[1];
    for (const host of [`localhost:${port}`, "127.0.0.1", "n1", "[2001:0db8::1]:6400", "a b"]) {
      const { status } = await call(server.tls.address, "GET", path, { client: member, headers: { host } });
      expect(status, host).toBe(403);
    }
    now.apis = trusting({ identity: () => ({ name: "n1", address: "[fe80::1%eth0]:6400" }) });
    const headers = { host: "[fe80::1]:6400" };
    expect((await call(server.tls.address, "GET", path, { client: member, headers })).status).toBe(200);
  });

  test("ends when the certificate expires", async () => {
    now.apis = trusting();
    expect((await call(server.tls.address, "GET", path, { client: longAgo })).status).toBe(403);
  });

  test("is checked again on a resumed TLS session", async () => {
    let members = [keyOf(member.cert)];
    now.apis = trusting({ trustedKeys: () => new Set(members) });
    const agent = new Agent({ keepAlive: false, maxCachedSessions: 10 });
    const ask = () => call(server.tls.address, "GET", path, { client: member, agent });
    expect(await ask()).toMatchObject({ status: 200, resumed: false });
    expect(await ask()).toMatchObject({ status: 200, resumed: true });
    members = [];
    expect(await ask()).toMatchObject({ status: 403, resumed: true });
    agent.destroy();
  });

  test("ends when the member is removed", async () => {
    now.apis = trusting({ trustedKeys: () => new Set() });
    expect((await call(server.tls.address, "GET", path, { client: member })).status).toBe(403);
  });

  test("is denied without details when the members' keys cannot be read", async () => {
    now.apis = trusting({
      trustedKeys: () => {
        throw new Error("secret path /x");
      },
    });
    const { status, json } = await call(server.tls.address, "GET", path, { client: member });
    expect(status).toBe(403);
    expect(json.error).toMatch(/^Failed to authenticate request: (?!.*secret)/);
  });

  test("does not exist on a node without an address", async () => {
    now.apis = trusting({ identity: () => ({ name: "n1", address: "" }) });
    expect((await call(server.tls.address, "GET", path, { client: member, headers: { host: "" } })).status).toBe(403);
  });
});

describe("metrics", () => {
  test("require a token of a user in the group system:monitoring", async () => {
    const users: Record<string, string[]> = { prometheus: ["system:monitoring"], ann: ["dev"] };
    now.apis = trusting({
      checkToken: async (token) => {
        const groups = users[token];
        return groups && { username: token, groups };
      },
    });
    const read = async (authorization: string) => {
      const { status, headers, text, json } = await call(server.tls.address, "GET", "/metrics", {
        headers: { authorization },
      });
      return status === 200 ? [status, headers["content-type"], text] : [status, json.error];
    };
    const type = "text/plain; version=0.0.4; charset=utf-8";
    expect(await read("Bearer prometheus")).toEqual([200, type, "k8sd_datastore_up 1\n"]);
    expect(await read("Bearer ann")).toEqual([403, "ann is not in the group system:monitoring"]);
    expect(await read("Bearer nobody")).toEqual([401, "invalid token"]);
    expect(await read("Basic prometheus")).toEqual([401, "missing bearer token"]);
  });
});

describe("order of checks", () => {
  test("is: initialisation, authentication, method, trust", async () => {
    now.apis = trusting({ databaseStatus: () => "Database is still starting" });
    const put = (caller: "unix" | "nobody") => ask(caller, { method: "PUT", path: "/1.0/k8sd/node" });
    expect((await put("nobody")).json.error).toBe("Database is still starting");
    now.apis = trusting();
    expect((await put("nobody")).status).toBe(501);
    expect((await ask("nobody", { method: "GET", path: "/1.0/k8sd/node" })).status).toBe(403);
  });

  test("ends with an error when the worker mark cannot be read", async () => {
    now.apis = trusting({
      isWorker: () => {
        throw new Error("EACCES");
      },
    });
    const { status, json } = await ask("unix", { method: "GET", path: "/1.0/k8sd/cluster/config" });
    expect([status, json.error]).toEqual([500, "failed to check if node is a worker: EACCES"]);
  });

  test("refuses the contract's status on a worker, and answers the one of 'k8s status'", async () => {
    now.apis = trusting({ isWorker: () => true });
    const { status, json } = await ask("unix", { method: "GET", path: "/1.0/k8sd/cluster" });
    expect([status, json.error]).toEqual([403, "this action is restricted on workers"]);
    expect((await ask("unix", { method: "GET", path: "/1.0/k8sd/status" })).status).toBe(200);
    expect((await ask("nobody", { method: "GET", path: "/1.0/k8sd/status" })).status).toBe(403);
  });
});
