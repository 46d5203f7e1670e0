import { writeFile } from "node:fs/promises";
import { bounds, type EndpointName, type EndpointSpec, endpoints, type RequestInputOf } from "@k8sd/api-types";
import { afterAll, beforeAll, describe, expect, test } from "vitest";
import { type Answer, call, keyPair } from "../core/http/fixtures.ts";
import { bootstrap, createNode, type TestNode } from "../subsystems/membership/join/nodes.ts";

/** A valid request of each endpoint; `{}` where none is listed. They neither end the node nor leave it changed. */
const valid: { readonly [N in EndpointName]?: RequestInputOf<N> } = {
  bootstrap: { name: "n1", address: "127.0.0.1" },
  createJoinToken: { name: "w9", worker: true },
  join: { name: "n1", token: "none" },
  removeNode: { name: "nobody", force: true },
  capiCreateJoinToken: { name: "", worker: true },
  capiRemoveNode: { name: "nobody", force: true },
  createAuthToken: { username: "ann", groups: ["dev"] },
  createUserKubeconfig: { user: "bea", ttl: 60e9 },
  revokeUserTokens: { user: "nobody" },
  revokeAuthToken: { token: "token::none" },
  reviewToken: { spec: { token: "token::none" } },
  // A valid one opens a port.
  createInvitation: { token: "short" },
  setCapiAuthToken: { token: "capi" },
  snapRefresh: { channel: "latest/edge" },
  updateClusterConfig: { "dry-run": true, config: { dns: { "cluster-domain": "other.local" } } },
  leave: { timeout: 1 },
  renewMember: { requests: {} },
  memberAuthorities: { completed: "" },
  certificateRequest: { certificate: "apiserver" },
  rotateAuthorities: { action: "finish" },
  changeSecrets: { action: "enable" },
  setAddress: { address: "192.0.2.1" },
  advanceMember: { action: "renew" },
  moveMember: { addresses: ["192.0.2.1"], "k8sd-address": "192.0.2.1:6400" },
  membersMoved: { members: [] },
  reserveMember: {
    secret: "none",
    name: "n9",
    role: "worker",
    addresses: ["192.0.2.9"],
    "k8sd-address": "192.0.2.9:1",
  },
  prepareMember: {
    secret: "none",
    name: "n9",
    role: "worker",
    addresses: ["192.0.2.9"],
    "k8sd-address": "192.0.2.9:1",
    attempt: "1",
  },
  migrateDatastore: { to: "sqlite" },
  saveSnapshot: { store: true },
  fetchSnapshot: { name: "none" },
  setSnapshotSchedule: { every: 0 },
  planRestore: { path: "/nonexistent", key: "none" },
  restoreSnapshot: { path: "/nonexistent", key: "none" },
  importImages: { path: "/nonexistent" },
  reportImages: { archives: {} },
  planPurge: { features: ["gateway"] },
  purgeFeatures: { features: ["gateway"], uids: [] },
  connectCeph: {
    fsid: "9b685eff-ea73-4f42-8d89-5f7c98e19879",
    monitors: ["127.0.0.1:6789"],
    user: "k8s",
    key: "A".repeat(40),
    check: false,
  },
};

/** Requests that this node refuses, because it has no other members, no Kubernetes and no snap. */
const refusals: { readonly [N in EndpointName]?: number } = {
  bootstrap: 400,
  join: 521,
  workerInfo: 501,
  reviewToken: 401,
  snapRefresh: 500,
  revokeJoinToken: 404,
  revokeUserTokens: 404,
  oidcKubeconfig: 409,
  createInvitation: 400,
  ownMembership: 401,
  recover: 409,
  sealKeys: 403,
  getOperation: 404,
  cancelOperation: 404,
  reserveMember: 401,
  prepareMember: 401,
  checkPorts: 401,
  advanceMember: 401,
  moveMember: 403,
  leave: 500,
  // It is off.
  createAgentCredentials: 409,
  // Without a lifetime and without a certificate.
  refreshCertificatesRun: 400,
  capiRefreshCertificatesRun: 400,
  refreshCertificatesUpdate: 500,
  renewMember: 403,
  memberAuthorities: 403,
  setAddress: 400,
  migrateDatastore: 409,
  saveSnapshot: 409,
  fetchSnapshot: 400,
  planRestore: 404,
  restoreSnapshot: 404,
  applyUpgrade: 409,
  changeUpgrade: 400,
  reportRelease: 403,
  importImages: 409,
  removeImages: 404,
  imageArchive: 404,
  reportImages: 403,
  listSigningRequests: 409,
  changeSecrets: 409,
  planPurge: 409,
  purgeFeatures: 409,
  connectCeph: 409,
};

const rows = Object.entries(endpoints) as [EndpointName, EndpointSpec][];
const stranger = keyPair("stranger");
const tokens = { "capi-auth-token": "capi", "node-token": "node" };
const huge = `{"name":"${"x".repeat(bounds.bodyBytes)}"}`;

let node: TestNode;
beforeAll(async () => {
  node = await createNode("n1");
});
afterAll(() => node[Symbol.asyncDispose]());

function ask(who: "root" | "stranger", { method, path }: EndpointSpec, body?: string | object): Promise<Answer> {
  const to = who === "root" ? node.paths.controlSocket : node.address;
  const identity = who === "root" ? { headers: tokens } : { client: stranger };
  return call(to, method, path.replace("{id}", "none"), { ...identity, ...(body === undefined ? {} : { body }) });
}

/** An error that no client can cause: k8sd logs it as a bug. */
const isBug = ({ status, json }: Answer) => status === 500 && (json.error ?? "").startsWith("Internal Server Error");

describe("before the bootstrap", () => {
  test.each(rows)("%s answers only if the table allows it", async (_name, spec) => {
    const answer = await ask("root", spec, { "no-such-key": 1 });
    expect(isBug(answer), answer.text.slice(0, 300)).toBe(false);
    const refused = answer.status === 503 && answer.json.error === "Database is not yet initialized";
    expect(refused, answer.text.slice(0, 300)).toBe(!spec.beforeInit);
  });
});

describe("after the bootstrap", () => {
  beforeAll(async () => {
    await bootstrap(node);
    await writeFile(node.paths.nodeToken, "node");
    await ask("root", endpoints.setCapiAuthToken, { token: "capi" });
  });

  test.each(rows)("%s answers a valid request as the table says", async (name, spec) => {
    const answer = await ask("root", spec, spec.request === undefined ? undefined : (valid[name] ?? {}));
    expect(answer.status, answer.text.slice(0, 500)).toBe(refusals[name] ?? 200);
    if (answer.status !== 200 || spec.plain === "text/plain") return;
    const payload = spec.plain === undefined ? answer.json.metadata : JSON.parse(answer.text);
    // JSON has one kind of number.
    const issues = spec.response.safeParse(payload).error?.issues.filter(({ message }) => !/bigint/.test(message));
    expect(issues ?? []).toEqual([]);
  });

  const withBody = rows.filter(([, spec]) => spec.request !== undefined);
  test.each(withBody)("%s refuses a missing, an unknown and a huge body", async (_name, spec) => {
    const errorOf = async (body?: string | object) => {
      const answer = await ask("root", spec, body);
      return [answer.status, spec.plain === undefined ? answer.json.error : answer.text];
    };
    expect(await errorOf()).toEqual([400, expect.stringMatching(/failed to (parse|decode) .*EOF/)]);
    expect(await errorOf(huge)).toEqual([400, expect.stringContaining("request body too large")]);
    if (!spec.strict) return;
    const unknown = expect.stringContaining('unknown field "no-such-key"');
    expect(await errorOf({ "no-such-key": 1 })).toEqual([400, unknown]);
  });

  test.each(rows)("%s tells a stranger nothing but what anyone may know", async (name, spec) => {
    const answer = await ask("stranger", spec, valid[name] ?? {});
    if (spec.access === "anyone") expect(isBug(answer), answer.text.slice(0, 300)).toBe(false);
    else expect(answer.status).toBe(spec.access.endsWith("-token") || spec.access === "monitoring" ? 401 : 403);
  });

  /** Requests that make the node neither call another host nor end. */
  const harmless = [
    ...["createJoinToken", "kubeconfig", "updateClusterConfig", "createAuthToken", "revokeAuthToken", "reviewToken"],
    ...["reviewNodeAccess", "capiCreateJoinToken", "setCapiAuthToken", "capiApproveCertificates", "snapRefresh"],
    ...["snapRefreshStatus", "setSnapshotSchedule", "audit", "createUserKubeconfig", "revokeUserTokens"],
  ] as const satisfies EndpointName[];
  const odd: readonly unknown[] = [
    ...[
      null,
      "",
      -1,
      1.5,
      2 ** 63,
      1e300,
      true,
      [],
      {},
      [null],
      [[]],
      { a: { b: [] } },
      "\0",
      "\uD800",
      "a\nb",
      "-",
      ",",
      "=",
    ],
    ...[
      "x".repeat(5_000),
      Array.from({ length: 2_000 }, () => "a"),
      JSON.parse('{"__proto__": {"a": 1}, "constructor": 1}'),
    ],
  ];

  test.each(harmless)("%s has an answer for every odd value of every key", async (name) => {
    const spec: EndpointSpec = endpoints[name];
    const defaults = spec.request?.safeParse({}).data as Readonly<Record<string, unknown>> | undefined;
    const body = { ...defaults, ...valid[name] };
    for (const key of Object.keys(body)) {
      for (const value of odd) {
        const answer = await ask("root", spec, { ...body, [key]: value });
        expect(isBug(answer), `${key}: ${JSON.stringify(value)?.slice(0, 100)}`).toBe(false);
      }
    }
    // The changed token of Cluster API.
    await ask("root", endpoints.setCapiAuthToken, { token: "capi" });
  });
});
