import { readFile, writeFile } from "node:fs/promises";
import { Agent } from "node:https";
import { type AccessRule, type EndpointName, type EndpointSpec, endpoints } from "@k8sd/api-types";
import { afterAll, beforeAll, describe, expect, test, vi } from "vitest";
import { type Answer, type Call, call, keyPair } from "../core/http/fixtures.ts";
import { aGuest, asRoot, aWorker, type Guest, isTrusted } from "../subsystems/membership/join/clients.ts";
import { bootstrap, createNode, type TestNode } from "../subsystems/membership/join/nodes.ts";

/** The credentials of the table in docs/security.md that a client can present on k8sd's port. */
const callers = [
  "nobody",
  "unknown key",
  "Kubernetes administrator",
  "join token",
  "joining node",
  "removed worker",
  "worker",
  "control plane",
  "monitoring token",
  "other API token",
  "capi-auth-token",
  "node-token",
] as const;
type Caller = (typeof callers)[number];

const byRule: Readonly<Record<Exclude<AccessRule, "anyone">, readonly Caller[]>> = {
  trusted: ["control plane"],
  "trusted-control-plane": ["control plane"],
  member: ["control plane", "worker"],
  monitoring: ["control plane", "monitoring token"],
  "capi-auth-token": ["capi-auth-token"],
  "node-token": ["node-token"],
};

/** Everything that a worker may read with the rule "member". */
const readByWorkers: readonly EndpointName[] = ["featureStates", "highAvailability", "imageArchive", "listMembers"];

/** The words with which docs/security.md describes each endpoint that serves a worker and no stranger. */
const documented: { readonly [N in EndpointName]?: string } = {
  listMembers: "the members, the cluster's whole configuration",
  ownMembership: "the members",
  featureStates: "the states of features",
  highAvailability: "of high availability",
  memberAuthorities: "the CA certificates",
  checkPorts: "the closed ports",
  imageArchive: "all imported image archives",
  prepareMember: "repeats its join",
  reserveMember: "repeats its join",
  advanceMember: "leaves",
  moveMember: "has a new address",
  reportRelease: "its releases",
  reportImages: "its progress with images",
  renewMember: "kubelet's certificates and kube-proxy's client certificate",
};

interface OwnCheck {
  readonly served: readonly Caller[];
  readonly body?: (own: Guest["request"]) => object;
  /** For endpoints that respond to everyone: true when the response has information about the cluster. */
  readonly tells?: (answer: Answer) => boolean;
}

const members = ["worker", "control plane"] as const;
const field = ({ json }: Answer, name: string): unknown => Reflect.get(json.metadata as object, name);

/** The endpoints with the rule "anyone", which are public or check their caller themselves. */
const ownChecks: { readonly [N in EndpointName]?: OwnCheck } = {
  root: { served: callers },
  serverStatus: { served: callers },
  openApi: { served: callers },
  reviewNodeAccess: { served: callers },
  reviewToken: { served: [], body: () => ({ spec: { token: "token::unknown" } }) },
  workerInfo: { served: [] },
  ownMembership: {
    served: [...members, "joining node", "removed worker"],
    tells: (answer) => field(answer, "state") !== "unknown",
  },
  // A node that has joined may repeat its request with its own token.
  reserveMember: { served: ["join token", "joining node", "worker"], body: (own) => own },
  prepareMember: {
    served: ["join token", "joining node", "worker", "removed worker"],
    body: (own) => ({ ...own, attempt: "1" }),
  },
  checkPorts: { served: members, tells: (answer) => field(answer, "network") !== undefined },
  advanceMember: { served: [...members, "joining node"], body: () => ({ action: "renew" }) },
  moveMember: { served: members, body: (own) => ({ addresses: own.addresses, "k8sd-address": own["k8sd-address"] }) },
  renewMember: { served: ["worker"], body: () => ({ requests: {} }) },
  memberAuthorities: { served: ["worker"], body: () => ({ completed: "" }) },
  reportRelease: { served: members },
  reportImages: { served: members, body: () => ({ archives: {} }) },
  sealKeys: { served: ["control plane"] },
};

let node: TestNode;
let credentials: Readonly<Record<Caller, Call & { readonly own?: Guest["request"] }>>;
let stranger: Guest["request"];

const agent = new Agent({ keepAlive: true });

beforeAll(async () => {
  node = await createNode("n1");
  await bootstrap(node);
  const asNode = ({ client, request }: Guest) => ({ client, own: request });
  const bearer = async (groups: string[]) => {
    const user = { username: "ann", groups };
    const { token } = await asRoot<{ token: string }>(node, "POST", endpoints.createAuthToken.path, user);
    return { headers: { authorization: `Bearer ${token}` } };
  };
  const [worker, removed] = [await aWorker(node, "w1"), await aWorker(node, "w2")];
  await asRoot(node, "POST", endpoints.removeNode.path, { name: "w2", force: true });
  await vi.waitUntil(async () => !(await isTrusted(removed)), 60_000);
  const joining = await aGuest(node, "w3");
  await joining.reserve();
  const holder = await aGuest(node, "w4");
  stranger = { ...holder.request, secret: "unknown", "k8sd-address": node.address };
  await writeFile(node.paths.nodeToken, "node");
  await asRoot(node, "POST", endpoints.setCapiAuthToken.path, { token: "capi" });
  const admin = await readFile(node.paths.kubeconfig.admin, "utf8");
  const ofAdmin = (key: string) => atob(new RegExp(`${key}: (\\S+)`).exec(admin)?.[1] ?? "");
  const { serverCert, serverKey } = node.paths;
  credentials = {
    nobody: {},
    "unknown key": { client: keyPair("n1") },
    "Kubernetes administrator": {
      client: { cert: ofAdmin("client-certificate-data"), key: ofAdmin("client-key-data") },
    },
    "join token": asNode(holder),
    "joining node": asNode(joining),
    "removed worker": asNode(removed),
    worker: asNode(worker),
    "control plane": { client: { cert: await readFile(serverCert, "utf8"), key: await readFile(serverKey, "utf8") } },
    "monitoring token": await bearer(["system:monitoring"]),
    "other API token": await bearer(["system:masters"]),
    "capi-auth-token": { headers: { "capi-auth-token": "capi" } },
    "node-token": { headers: { "node-token": "node" } },
  };
});
afterAll(async () => {
  agent.destroy();
  await node[Symbol.asyncDispose]();
});

function ask(caller: Caller, { method, path }: EndpointSpec, body: string | object): Promise<Answer> {
  return call(node.address, method, path.replace("{id}", "none"), { ...credentials[caller], body, agent });
}

async function those(isServed: (caller: Caller) => Promise<boolean>): Promise<readonly Caller[]> {
  const served: Caller[] = [];
  for (const caller of callers) if (await isServed(caller)) served.push(caller);
  return served.sort();
}

const rows = Object.entries(endpoints) as [EndpointName, EndpointSpec][];
const named = (rule: AccessRule) => rows.flatMap(([name, { access }]) => (access === rule ? [name] : [])).sort();

describe("who may do what", () => {
  test("is decided here for each endpoint that workers or strangers reach", () => {
    expect(named("anyone")).toEqual(Object.keys(ownChecks).sort());
    expect(named("member")).toEqual(readByWorkers);
  });

  test("is in docs/security.md for each endpoint that serves workers", async () => {
    const forWorkers = rows.filter(([name, { access }]) => {
      const served = access === "anyone" ? ownChecks[name]?.served : byRule[access];
      return served?.includes("worker") && !served.includes("nobody");
    });
    expect(Object.keys(documented).sort()).toEqual(forWorkers.map(([name]) => name).sort());
    const page = await readFile(new URL("../../../../../docs/security.md", import.meta.url), "utf8");
    const table = page.match(/^\| (read from|tell|get from) k8sd \|.*/gm)?.join("\n");
    for (const [name, words] of Object.entries(documented)) expect(table, name).toContain(words);
  });

  test.each(rows.filter(([, { access }]) => access !== "anyone"))("%s admits only its callers", async (_name, spec) => {
    const admitted = await those(async (caller) => {
      // The access is checked before the body, and an invalid body changes nothing.
      const { status } = await ask(caller, spec, spec.request === undefined ? "" : "invalid");
      return status !== 401 && status !== 403;
    });
    expect(admitted).toEqual(byRule[spec.access as keyof typeof byRule].toSorted());
  });

  // The requests with an unknown secret come last, because they throttle this address.
  const withSecret = (name: string) => Number(name === "reserveMember" || name === "prepareMember");
  const checked = Object.entries(ownChecks).sort(([a], [b]) => withSecret(a) - withSecret(b));
  test.each(checked)("%s serves only its callers", async (name, { served, body, tells }) => {
    const spec: EndpointSpec = endpoints[name as EndpointName];
    const found = await those(async (caller) => {
      const own = credentials[caller].own ?? stranger;
      const answer = await ask(caller, spec, spec.request === undefined ? "" : (body?.(own) ?? {}));
      return answer.status === 200 && (tells?.(answer) ?? true);
    });
    expect(found).toEqual(served.toSorted());
  });

  const open = rows.filter(([, { access, request }]) => access === "anyone" && request !== undefined);
  test.each(open)("%s reads little from a stranger or a worker", async (_name, spec) => {
    const limits = [
      ["nobody", 64],
      ["worker", 256],
    ] as const;
    for (const [caller, kibibytes] of limits) {
      const body = `${" ".repeat(kibibytes * 1024)}{}`;
      const { text } = await call(node.address, spec.method, spec.path, { ...credentials[caller], body });
      expect(text).toContain("request body too large");
    }
  });
});
