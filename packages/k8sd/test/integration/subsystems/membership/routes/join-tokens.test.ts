import { createHash, X509Certificate } from "node:crypto";
import { writeFile } from "node:fs/promises";
import { join } from "node:path";
import { AppError } from "@k8sd/lib/app-error.ts";
import { afterAll, beforeAll, beforeEach, describe, expect, test } from "vitest";
import { temporaryFolder } from "../../../../../../datastore/test/support/engine-process.ts";
import { decodeJoinToken } from "../../../../../src/core/ledger/join-token.ts";
import { hashOfSecret, idOfHash } from "../../../../../src/core/ledger/token-rules.ts";
import type { Contact } from "../../../../../src/core/mesh/contact.ts";
import { createSeal } from "../../../../../src/core/secrets/seal.ts";
import type { MembershipApi } from "../../../../../src/subsystems/membership/api.ts";
import { joinTokenRoutes } from "../../../../../src/subsystems/membership/routes/join-tokens.ts";
import {
  createTokenService,
  type TokenService,
} from "../../../../../src/subsystems/membership/tokens/token-service.ts";
import { type Call, call, fakes, keyPair, type Server, serve } from "../../../core/http/fixtures.ts";
import { aClaim, type ControlPlane, createTestCluster, signal } from "../tokens/support.ts";

const cleanup = new AsyncDisposableStack();
const pair = keyPair("k8s");
const path = "/1.0/k8sd/cluster/tokens";
const capiPath = "/1.0/x/capi/generate-join-token";
const capi = { "capi-auth-token": "capi-auth-token-secret" };
const contacts = new Map<string, Contact>();
let plane: ControlPlane;
let service: TokenService;
let server: Server;
let hasNode: (name: string) => Promise<boolean>;

beforeAll(async () => {
  const cluster = cleanup.use(await createTestCluster());
  const folder = cleanup.use(await temporaryFolder());
  const clusterCert = join(folder.path, "cluster.crt");
  await writeFile(clusterCert, pair.cert);
  plane = cluster.controlPlane();
  service = createTokenService({
    connections: () => ({ datastore: async () => plane.datastore }),
    hasKubernetesNode: (name) => hasNode(name),
    seal: async () => createSeal(new Uint8Array(32).fill(7)),
    audit: plane.audit,
    clusterCert,
    contact: (id) => contacts.get(id) ?? "unknown",
    now: cluster.now,
  });
  server = cleanup.use(await serve(fakes({ routes: joinTokenRoutes({ joinTokens: service } as MembershipApi) })));
});
afterAll(() => cleanup.disposeAsync());
beforeEach(() => {
  hasNode = async () => false;
});

const ask = async (method: string, to: string, o: Call = {}) => {
  const { status, json } = await call(server.socket, method, to, o);
  return { status, error: json.error, metadata: json.metadata as { token: string; tokens: { id: string }[] } };
};
const decodedToken = async (body: object, to = path, headers = {}) => {
  const { metadata } = await ask("POST", to, { body, headers });
  return decodeJoinToken(metadata.token);
};
const list = async () => (await ask("GET", path)).metadata.tokens;

describe("a join token", () => {
  test("contains the fingerprint of the cluster's certificate and the control planes' addresses", async () => {
    expect(await decodedToken({ name: "n2", worker: false })).toEqual({
      role: "control-plane",
      secret: expect.stringMatching(/^[\da-f]{64}$/),
      fingerprint: createHash("sha256").update(new X509Certificate(pair.cert).raw).digest("hex"),
      addresses: ["10.0.0.1:6400"],
    });
    expect((await decodedToken({ name: "N2.Example" })).secret).toBe(
      (await decodedToken({ name: "n2.example" })).secret,
    );
  });

  test("for a worker of any name can be created by the API's clients and Cluster API", async () => {
    const tokens = [
      await decodedToken({ name: "", worker: true }),
      await decodedToken({ worker: true }, capiPath, capi),
    ];
    for (const { role, secret } of tokens) {
      expect(role).toBe("worker");
      const claim = { role: "worker", name: "any", source: "10.0.0.9" } as const;
      expect(await service.check(secret, claim, signal())).toMatchObject({ name: "" });
    }
    expect((await call(server.socket, "POST", capiPath, { body: { worker: true } })).status).toBe(401);
  });

  test("has the requested lifetime", async () => {
    await ask("POST", path, { body: { name: "ttl", worker: true, ttl: 3_600_000_000_000, uses: 1 } });
    expect(await list()).toContainEqual(
      expect.objectContaining({
        name: "ttl",
        created: "2026-08-21T10:00:00.000Z",
        expires: "2026-08-21T11:00:00.000Z",
      }),
    );
  });

  test.each([
    [{ name: "" }, 400, 'invalid hostname "": it is empty'],
    [{ name: "a_b", worker: true }, 400, 'invalid hostname "a_b"'],
    [{ name: "n3", uses: 2 }, 400, "failed to create token: cannot create a join token: uses can only be more than 1"],
    [{ worker: true, cidrs: ["x"] }, 400, 'failed to create token: cannot create a join token: cidrs contains "x"'],
    [{ worker: true, ttl: -1 }, 400, "failed to parse request"],
    [{ nam: "n3" }, 400, 'failed to parse request: json: unknown field "nam"'],
  ])("is not created for %j", async (body, code, beginning) => {
    const { status, error } = await ask("POST", path, { body });
    expect(status).toBe(code);
    expect(error.slice(0, beginning.length)).toBe(beginning);
  });
});

describe("node name of a token", () => {
  const taken = (name: string) => `a node with this name is already part of the cluster: "${name}"`;

  test("cannot be that of a member or of a Kubernetes Node", async () => {
    hasNode = async (name) => name === "n7";
    for (const name of ["n1", "N1", "n7"]) {
      for (const worker of [true, false]) {
        const answer = await ask("POST", path, { body: { name, worker } });
        expect([answer.status, answer.error]).toEqual([500, taken(name.toLowerCase())]);
      }
    }
  });

  test("comes free with one command when its node is silent", async () => {
    contacts.set("founder", { silentSince: "2026-08-20T10:00:00Z" });
    const { status, error } = await ask("POST", path, { body: { name: "n1", worker: true } });
    contacts.clear();
    expect([status, error]).toEqual([
      500,
      `${taken("n1")}. n1 has been silent since 2026-08-20T10:00:00Z. If its machine is gone or was installed anew, run 'k8s remove-node n1' on a control plane, then create the token.`,
    ]);
  });

  test("is only checked in the ledger when the Kubernetes API does not answer", async () => {
    hasNode = () => Promise.reject(new AppError("unavailable", "down"));
    expect((await ask("POST", path, { body: { name: "n8" } })).status).toBe(200);
  });

  test("can be used for another request while the node is joining", async () => {
    const { secret } = await decodedToken({ name: "n9" });
    const claim = aClaim(secret, "n9", { role: "control-plane" });
    const { member } = await service.admission.reserve(claim, signal());
    expect((await decodedToken({ name: "n9" })).secret).toBe(secret);
    await service.admission.begin(member.id, signal());
    await service.admission.commit(member.id, signal());
    expect((await ask("POST", path, { body: { name: "n9" } })).error).toBe(taken("n9"));
    expect((await decodedToken({ worker: true })).addresses).toEqual(["10.0.0.1:6400", "10.0.0.9:6400"]);
  });
});

describe("list of tokens", () => {
  test("contains state and uses, but no secret", async () => {
    const { secret } = await decodedToken({ worker: true, uses: 5, cidrs: ["10.0.0.0/8"] });
    await service.admission.reserve(aClaim(secret, "listed"), signal());
    const id = idOfHash(hashOfSecret(secret));
    expect((await list()).find((token) => token.id === id)).toEqual({
      id,
      role: "worker",
      name: "",
      state: "valid",
      uses: 5,
      used: 0,
      joining: 1,
      cidrs: ["10.0.0.0/8"],
      created: "2026-08-21T10:00:00.000Z",
      expires: "2026-08-22T10:00:00.000Z",
    });
    expect(JSON.stringify(await list())).not.toContain(secret.replace("worker::", ""));
  });

  test("contains a revoked token, whose reservation was released", async () => {
    const { secret } = await decodedToken({ worker: true });
    await service.admission.reserve(aClaim(secret, "cut-off"), signal());
    const id = idOfHash(hashOfSecret(secret));
    expect(await ask("DELETE", `${path}/${id}`)).toMatchObject({ status: 200, metadata: {} });
    expect(await list()).toContainEqual(expect.objectContaining({ id, state: "revoked", joining: 0 }));
    expect(await plane.ledger.memberNamed("cut-off", signal())).toBeUndefined();
    expect(plane.audit.latest(5)).toContainEqual(
      expect.objectContaining({ actor: "root", action: "join-token.revoke", details: { id, source: "unix" } }),
    );
    const unknown = await ask("DELETE", `${path}/000000000000`);
    expect([unknown.status, unknown.error]).toEqual([
      404,
      `cannot revoke join token "000000000000": there is none with this ID. 'k8s tokens' lists all of them.`,
    ]);
  });
});
