import type { GetClusterConfigResponse, UpdateClusterConfigResponse } from "@k8sd/api-types";
import { afterAll, afterEach, beforeAll, beforeEach, describe, expect, test, vi } from "vitest";
import type { KnownClusterConfig } from "../../../../../src/core/node/cluster-config.ts";
import { readNodeDb } from "../../../../../src/core/node-db/node-db.ts";
import { bootstrap, createNode, joinCluster, type TestNode, token } from "../../membership/join/nodes.ts";

const path = "/1.0/k8sd/cluster/config";
let founder: TestNode;
beforeAll(async () => {
  founder = await createNode("c1");
  await bootstrap(founder);
});
afterAll(() => founder[Symbol.asyncDispose]());

async function put(body: object, headers: Record<string, string> = {}) {
  const { status, json } = await founder.call("PUT", path, body, headers);
  return { status, error: json.error, metadata: json.metadata as UpdateClusterConfigResponse | null };
}

async function get(): Promise<GetClusterConfigResponse> {
  return (await founder.call("GET", path)).json.metadata as GetClusterConfigResponse;
}

/** The configuration on the node's disk, which it uses when it starts without the cluster. */
function onDisk({ paths }: TestNode): Pick<KnownClusterConfig, "revision"> & { readonly config: string } {
  using db = readNodeDb(paths.nodeDb);
  return db.prepare("SELECT revision, config FROM cluster_config").get() as ReturnType<typeof onDisk>;
}

const configurations = async () => {
  const { json } = await founder.call("GET", "/1.0/k8sd/operations");
  const { operations } = json.metadata as { operations: { kind: string; status: string }[] };
  return operations.filter(({ kind }) => kind === "configure").length;
};

describe("PUT cluster/config", () => {
  test("changes only the given keys, which GET returns", async () => {
    const before = await get();
    const config = {
      dns: { "cluster-domain": "a.local", "upstream-nameservers": ["192.0.2.1", "192.0.2.2"] },
      "load-balancer": { cidrs: ["10.3.0.0/24", "10.0.0.10-10.0.0.20"], "bgp-local-asn": 0 },
      "cloud-provider": "external",
      annotations: { "k8sd/v1alpha1/cilium/devices": "eth+ lxdbr+", flag: "" },
    };
    const warnings = [/cilium\/devices", which has no effect/, /^load-balancer.cidrs has no effect while/];
    const metadata = { warnings: warnings.map((text) => expect.stringMatching(text)) };
    expect(await put({ config })).toEqual({ status: 200, error: "", metadata });
    const { status } = await get();
    expect(status).toMatchObject(config);
    expect(status.dns).toEqual({ ...before.status.dns, ...config.dns });
    expect(status["local-storage"]).toEqual(before.status["local-storage"]);
  });

  test("removes annotations with '-'", async () => {
    await put({ config: { annotations: { a: "1", b: "2" } } });
    await put({ config: { annotations: { a: "-", never: "-" } } });
    const { annotations } = (await get()).status;
    expect(annotations).toMatchObject({ b: "2" });
    expect(Object.keys(annotations ?? {})).not.toEqual(expect.arrayContaining(["a"]));
  });

  test("writes nothing without a change", async () => {
    const { status } = await get();
    const before = [onDisk(founder), await configurations()];
    expect((await put({ config: status })).status).toBe(200);
    expect((await put({})).status).toBe(200);
    expect((await put({ datastore: (await get()).datastore })).status).toBe(200);
    expect([onDisk(founder), await configurations()]).toEqual(before);
  });

  const merging =
    "database transaction to update cluster configuration failed: failed to update cluster configuration: failed to merge new cluster configuration options: ";
  test.each([
    [{ config: { network: { enable: true } } }, 400, 'failed to decode request: json: unknown field "enable"'],
    [
      { config: { "load-balancer": { cidrs: ["10.0.0.1"] } } },
      400,
      'invalid configuration: invalid load-balancer.cidrs: load-balancer.cidrs contains an invalid CIDR "10.0.0.1": ',
    ],
    [
      { datastore: { type: "etcd" } },
      400,
      'failed to parse datastore config: failed to updated datastore config: type must be "external" but is "etcd"',
    ],
    [{ datastore: { type: "external" } }, 500, `${merging}prevented update of datastore type: value cannot change`],
    [
      { config: { gateway: { enabled: true } } },
      500,
      `${merging}updated cluster configuration is not valid: gateway requires network to be enabled`,
    ],
    [
      { config: { annotations: { "k8sd/v1alpha/args/kubelt": "--v=4" } } },
      500,
      `${merging}updated cluster configuration is not valid: invalid annotation k8sd/v1alpha/args/kubelt: `,
    ],
  ])("rejects %j and changes nothing", async (body, status, error) => {
    const before = [await get(), await configurations()];
    expect(await put(body)).toMatchObject({ status, error: expect.stringContaining(error) });
    expect([await get(), await configurations()]).toEqual(before);
  });

  test("returns the changes of a dry run", async () => {
    const before = await get();
    const config = { dns: { "cluster-domain": "dry.local" }, annotations: { b: "-", c: "3" } };
    const { status, metadata } = await put({ config, "dry-run": true });
    expect(status).toBe(200);
    expect(metadata?.changes).toEqual([
      { key: "dns.cluster-domain", old: before.status.dns?.["cluster-domain"], new: "dry.local" },
      { key: "annotations.b", old: "2" },
      { key: "annotations.c", new: "3" },
    ]);
    expect(await get()).toEqual(before);
  });

  test("keeps all changes of concurrent requests", async () => {
    const keys = Array.from({ length: 12 }, (_, index) => `at-once-${index}`);
    const answers = await Promise.all(keys.map((key) => put({ config: { annotations: { [key]: "1" } } })));
    expect(answers.map(({ status }) => status)).toEqual(keys.map(() => 200));
    expect(Object.keys((await get()).status.annotations ?? {})).toEqual(expect.arrayContaining(keys));
  });

  test("writes the changed keys to the audit log", async () => {
    await put({ config: { dns: { "cluster-domain": "audit.local" }, annotations: { audited: "1" } } });
    using db = readNodeDb(founder.paths.nodeDb);
    const entries = db
      .prepare("SELECT outcome, details FROM audit WHERE action = 'cluster.configure' ORDER BY id")
      .all();
    const details = JSON.stringify({ keys: "dns.cluster-domain, annotations.audited", source: "unix" });
    expect(entries.slice(-2)).toEqual([
      { outcome: "begun", details },
      { outcome: "ok", details },
    ]);
  });

  test("is applied once for a repeated request", async () => {
    const headers = { "x-request-id": "the-same" };
    await put({ config: { annotations: { once: "1" } } }, headers);
    await put({ config: { annotations: { once: "2" } } });
    expect((await put({ config: { annotations: { once: "1" } } }, headers)).status).toBe(200);
    expect((await get()).status.annotations?.once).toBe("2");
  });
});

describe("arguments in annotations", () => {
  const key = "k8sd/v1alpha/args/kube-apiserver";
  const encryption = "--encryption-provider-config=/etc/k8s-encryption.yaml";
  const oidc = "--oidc-issuer-url=https://127.0.0.1:5556 --oidc-client-id=k8s";
  const set = (value: string, more = {}) => put({ config: { annotations: { [key]: value } }, ...more });
  const edit = (action: string, text: string, component = "kube-apiserver") =>
    put({ "argument-edits": [{ component, action, arguments: text }] });
  const stored = async () => (await get()).status.annotations?.[key];
  beforeEach(() => set(encryption));
  afterEach(() => set("-", { force: true }));

  test("refuses every way to drop the encryption of Secrets, unless it is forced", async () => {
    const attempts = [
      await set(oidc),
      await set(oidc, { "dry-run": true }),
      await set("-"),
      await set("--encryption-provider-config="),
      await edit("add", "--encryption-provider-config=-"),
      await edit("remove", "--encryption-provider-config"),
    ];
    for (const { error } of attempts) expect(error).toMatch(/the change drops --encryption-provider-config.* --force/);
    expect(await stored()).toBe(encryption);
    expect((await set(oidc, { force: true })).metadata?.warnings).toEqual([expect.stringContaining(encryption)]);
    expect(await stored()).toBe(oidc);
  });

  test("names the arguments that a new value drops, also in a dry run", async () => {
    expect((await set(`${encryption} ${oidc} --v=2`)).metadata).toEqual({});
    const warnings = [expect.stringContaining(`drops arguments of kube-apiserver: ${oidc}. `)];
    expect((await set(`${encryption} --v=4`, { "dry-run": true })).metadata).toMatchObject({ warnings });
    expect((await set(`${encryption} --v=4`)).metadata).toEqual({ warnings });
  });

  test("adds, replaces and removes single arguments", async () => {
    expect((await edit("add", `${oidc} --oidc-username-prefix="a b"`)).metadata).toEqual({});
    await edit("add", "--oidc-client-id=other");
    expect((await edit("remove", "--oidc-issuer-url")).metadata).toEqual({});
    expect(await stored()).toBe(`${encryption} --oidc-client-id=other --oidc-username-prefix="a b"`);
    const { metadata } = await edit("remove", "--profiling");
    expect(metadata?.warnings).toEqual([expect.stringContaining("k8s set args.kube-apiserver+=--profiling=-")]);
  });

  test("warns that only the last value of a repeated argument counts", async () => {
    await edit("add", "--service-account-issuer=a");
    const { metadata } = await edit("add", "--service-account-issuer=b --service-account-issuer=c");
    expect(metadata?.warnings).toEqual([expect.stringContaining("repeats --service-account-issuer")]);
    await edit("add", "--service-account-issuer=d");
    expect(await stored()).toBe(`${encryption} --service-account-issuer=d`);
  });

  test("keeps the arguments of concurrent edits", async () => {
    const all = ["--a=1", "--b=2", "--c=3"];
    await Promise.all(all.map((text) => edit("add", text)));
    expect((await stored())?.split(" ").sort()).toEqual([...all, encryption]);
  });

  test("rejects an unknown component and a text without arguments", async () => {
    expect((await edit("remove", "--v", "apiserver")).error).toContain("apiserver: there is no such component");
    expect((await edit("add", "v=4")).error).toContain('"v=4" is not a list of arguments');
  });
});

test("all nodes get the configuration, also after an outage", async () => {
  await using worker = await createNode("c2");
  expect((await joinCluster(worker, await token(founder, { name: "", worker: true }))).json.error).toBe("");
  const knows = (node: TestNode, domain: string) =>
    vi.waitFor(() => expect(onDisk(node).config).toContain(`"cluster-domain":"${domain}"`), { timeout: 120_000 });
  await put({ config: { dns: { "cluster-domain": "b.local" } } });
  await Promise.all([founder, worker].map((node) => knows(node, "b.local")));
  await worker.stop();
  await put({ config: { dns: { "cluster-domain": "c.local" } } });
  await worker.start();
  await knows(worker, "c.local");
});
