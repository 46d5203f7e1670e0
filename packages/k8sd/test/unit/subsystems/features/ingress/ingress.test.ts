import { describe, expect, test } from "vitest";
import { schemePatches } from "../../../../../src/subsystems/features/ingress/backends.ts";
import {
  ingress,
  ingressPatches,
  observeIngress,
  readIngressFacts,
} from "../../../../../src/subsystems/features/ingress/ingress.ts";
import { ingressNotes } from "../../../../../src/subsystems/features/ingress/notes.ts";
import { fakeKube } from "../fake-kube.ts";
import { newCluster, signal, site, upgradedCluster, writtenBy } from "../fixtures.ts";

const on = { ingress: { enabled: true } };
const nginx = (name: string) => `nginx.ingress.kubernetes.io/${name}`;
const password = { [nginx("auth-type")]: "basic" };
const middleware = { "traefik.ingress.kubernetes.io/router.middlewares": "default-auth@kubernetescrd" };
const inClass = (ingressClassName: string, annotations = {}, spec = {}) =>
  site("shop", annotations, { ingressClassName, ...spec });
const web = (spec = {}, metadata = {}) => ({
  "services/web": {
    metadata: { namespace: "default", name: "web", ...metadata },
    spec: { ports: [{ port: 80 }], ...spec },
  },
});
const otherClass = (name: string, controller: string, metadata = {}) => ({
  [`ingressclasses/${name}`]: { metadata: { name, ...metadata }, spec: { controller } },
});

async function plan(shop: object, others: Record<string, object> = {}, config = newCluster(on)) {
  const facts = await readIngressFacts(config, fakeKube({ "ingresses/shop": shop, ...web(), ...others }), signal);
  const objects = ingress.objects({ ...facts, nodes: 1, readyNodes: 1 });
  return {
    facts,
    objects,
    provider: facts.classified[0]?.provider,
    classes: objects.flatMap(({ kind, metadata }) => (kind === "IngressClass" ? metadata.name : [])),
    rules: (name: string) =>
      objects.flatMap((each) => (each.kind === "IngressRoute" && each.metadata.name === name ? each.spec.routes : [])),
    change: ingressPatches(facts)[0]?.change,
    notes: ingressNotes(facts).map(({ message }) => message),
  };
}

describe("classes", () => {
  test.each([
    ["cilium", "traefik", ["cilium"]],
    ["traefik", "traefik", ["cilium", "traefik"]],
    ["nginx", "nginx", ["cilium", "nginx"]],
    ["public", "nginx", ["cilium", "public"]],
  ])("%s is served, and exists only while it is named", async (name, provider, classes) => {
    expect(await plan(inClass(name))).toMatchObject({ provider, classes, change: undefined, notes: [] });
  });

  test("of another controller are left alone, and so is its default", async () => {
    const isDefault = { annotations: { "ingressclass.kubernetes.io/is-default-class": "true" } };
    const theirs = otherClass("nginx", "k8s.io/ingress-nginx", isDefault);
    const untouched = { provider: undefined, classes: ["cilium"], change: undefined, notes: [] };
    expect(await plan(inClass("nginx", password), theirs)).toMatchObject(untouched);
    const classless = await plan(site("shop"), theirs);
    expect(classless).toMatchObject({
      ...untouched,
      change: { metadata: { labels: { "k8sd.io/not-served": "true" } }, spec: {} },
    });
    expect(JSON.stringify(classless.objects)).not.toContain("is-default-class");
  });

  test("that name Traefik are served, unless they come with a Traefik of their own", async () => {
    const named = (metadata = {}) => otherClass("own", "traefik.io/ingress-controller", metadata);
    expect((await plan(inClass("own"), named())).provider).toBe("traefik");
    expect(await plan(inClass("own"), named({ labels: { "app.kubernetes.io/name": "traefik" } }))).toMatchObject({
      provider: undefined,
      notes: [],
      facts: { allIngressClasses: false },
    });
  });

  test("are written only where users have written none", async () => {
    const withWriter = (...path: string[]) => {
      const { metadata, spec } = inClass("cilium", password);
      return { metadata: { ...metadata, managedFields: [writtenBy("kubectl", ...path)] }, spec };
    };
    const className = async (shop: object) => (await plan(shop)).change;
    expect(await className(site("shop"))).toMatchObject({ spec: { ingressClassName: "cilium" } });
    expect(await className(withWriter("spec", "rules"))).toMatchObject({ spec: { ingressClassName: "nginx" } });
    expect(await className(site("shop", { "kubernetes.io/ingress.class": "public" }))).toMatchObject({
      spec: { ingressClassName: "public" },
    });
    expect(await className(withWriter("spec", "ingressClassName"))).toHaveProperty("spec", {});
  });
});

describe("access control", () => {
  test.each([
    ["cilium", password],
    ["traefik", { [nginx("whitelist-source-range")]: "192.0.2.0/24" }],
    ["cilium", { "haproxy.org/allow-list": "192.0.2.0/24" }],
    ["nginx", { [nginx("denylist-source-range")]: "192.0.2.0/24" }],
    ["nginx", { [nginx("enable-modsecurity")]: "true" }],
    ["public", { [nginx("server-snippet")]: "deny all;" }],
    ["nginx", middleware],
  ])("that the class %s ignores closes the Ingress: %j", async (name, annotations) => {
    const { rules, notes } = await plan(inClass(name, annotations));
    const own = 'Host("shop.test") && PathPrefix("/")';
    expect(rules("ck-not-served")).toContainEqual(expect.objectContaining({ match: own, priority: own.length + 1 }));
    expect(notes).toEqual([
      expect.stringContaining(`is not served, because its class ignores ${Object.keys(annotations)}`),
    ]);
  });

  test.each([
    ["nginx", password],
    ["cilium", middleware],
  ])(
    "that the class %s enforces has a guard behind it, for a missing Secret or Middleware",
    async (name, annotations) => {
      const { rules } = await plan(inClass(name, annotations));
      expect(rules("ck-not-served").map(({ match, priority }) => priority - match.length)).toEqual([-1]);
    },
  );

  test("with ssl-passthrough closes the TLS connections too", async () => {
    const { objects } = await plan(inClass("nginx", { ...password, [nginx("ssl-passthrough")]: "true" }));
    expect(objects.map(({ kind }) => kind)).toContain("IngressRouteTCP");
  });

  test.each([
    ["nginx", { [nginx("enable-modsecurity")]: "false" }],
    ["nginx", { [nginx("auth-tls-secret")]: "default/ca" }],
    ["cilium", { [nginx("affinity")]: "cookie" }],
    ["cilium", { [nginx("whitelist-source-range")]: "0.0.0.0/0,::/0" }],
  ])("needs no guard in the class %s for %j", async (name, annotations) => {
    expect((await plan(inClass(name, annotations))).rules("ck-not-served")).toEqual([]);
  });
});

describe("the redirect to HTTPS", () => {
  const tls = { tls: [{ hosts: ["*.test", "victim.example"] }] };
  const match = async (shop: object) => (await plan(shop)).rules("ck-https-redirect")[0]?.match;

  test("covers the Ingress's own hosts under tls", async () => {
    expect(await match(inClass("cilium", {}, tls))).toMatch(/^\(Host\("shop.test"\)\) && /);
    expect(await match(inClass("cilium"))).toBeUndefined();
  });

  test("continues while cert-manager renews the host's certificate", async () => {
    const { metadata, ...solver } = inClass("cilium", { "traefik.ingress.kubernetes.io/router.entrypoints": "web" });
    const labels = { "acme.cert-manager.io/http01-solver": "true" };
    const { rules } = await plan(inClass("cilium", {}, tls), {
      "ingresses/solver": { ...solver, metadata: { ...metadata, name: "solver", labels } },
    });
    expect(rules("ck-https-redirect")[0]?.match).toContain("shop.test");
  });

  test("follows the annotations", async () => {
    expect(await match(inClass("cilium", { [nginx("ssl-redirect")]: "false" }, tls))).toBeUndefined();
    expect(await match(inClass("cilium", { "ingress.cilium.io/force-https": "enabled" }))).toContain("shop.test");
  });
});

test("an upgraded cluster serves what it served, and the notes name the keys", async () => {
  const upgraded = (shop: object) =>
    plan(shop, web({ ports: [{ port: 80, appProtocol: "grpc" }] }), upgradedCluster(on));
  const open = await upgraded(inClass("cilium", password, { tls: [{}] }));
  expect(open).toMatchObject({ provider: "traefik", change: undefined, objects: [{ kind: "IngressClass" }] });
  expect(open.facts.http2.size).toBe(0);
  expect(open.notes[0]).toMatch(/^is open to everyone.*ingress\.compatibility=true/);
  const unserved = (note: string) => ({
    provider: undefined,
    change: undefined,
    notes: [expect.stringContaining(note)],
  });
  expect(await upgraded(inClass("nginx"))).toMatchObject(unserved("ingress.compatibility=true"));
  expect(await upgraded(site("shop"))).toMatchObject(unserved("ingress.default-class=true"));
  expect(await upgraded(site("shop", { "kubernetes.io/ingress.class": "cilium" }))).toMatchObject({
    provider: "traefik",
    change: undefined,
  });
});

test("a Service has Traefik's annotation for HTTP/2 while its appProtocol asks for it", async () => {
  const key = "traefik.ingress.kubernetes.io/service.serversscheme";
  const change = async (service: Record<string, object>) => {
    const { facts } = await plan(inClass("cilium"), service);
    return schemePatches(facts.http2, facts.services)[0]?.change;
  };
  const annotated = (manager: string) => ({
    annotations: { [key]: "h2c" },
    managedFields: [writtenBy(manager, "metadata", "annotations", key)],
  });
  expect(await change(web({ ports: [{ port: 80, appProtocol: "kubernetes.io/h2c" }] }))).toEqual({
    metadata: { annotations: { [key]: "h2c" } },
  });
  expect(await change(web({}, annotated("k8sd-traffic")))).toEqual({ metadata: { annotations: { [key]: null } } });
  expect(await change(web({}, annotated("kubectl")))).toBeUndefined();
});

test.each([
  [inClass("typo"), {}, "no controller has the class typo"],
  [inClass("cilium"), web({ type: "ExternalName" }), "ExternalName"],
  [inClass("cilium"), web({ ports: [{ port: 81 }] }), "has no port 80"],
  [inClass("cilium", {}, { tls: [{ secretName: "tls" }] }), {}, "its Secret tls does not exist"],
  [inClass("cilium", middleware), {}, "no Middleware default-auth@kubernetescrd"],
  [inClass("cilium", { [nginx("rewrite-target")]: "/" }), {}, "set spec.ingressClassName to nginx"],
])("a note explains what is not served (%#)", async (shop, others, note) => {
  expect((await plan(shop, others)).notes).toEqual([expect.stringContaining(note)]);
});

describe("the status", () => {
  const running = {
    "daemonsets/ck-traefik": { status: { desiredNumberScheduled: 1, updatedNumberScheduled: 1, numberAvailable: 1 } },
  };
  const spec = { ports: [{ nodePort: 30_080 }, { nodePort: 30_443 }] };
  const addressed = { spec, status: { loadBalancer: { ingress: [{ ip: "203.0.113.7" }] } } };
  const observe = async (config: ReturnType<typeof newCluster>, service: object, more = {}) =>
    observeIngress(
      (await plan(inClass("cilium"), more, config)).facts,
      fakeKube({ ...running, "services/own": service, ...more }),
      signal,
    );

  test("says where the ingress is, and counts its hosts", async () => {
    expect(await observe(newCluster(on), addressed)).toMatchObject({ message: "enabled at 203.0.113.7, 1 host" });
    expect(await observe(upgradedCluster(on), { spec })).toMatchObject({
      message: "enabled at the node ports 30080 and 30443, 1 host",
    });
  });

  test("is not ready without the address that a load balancer owes it", async () => {
    const warning = { "events/1": { message: "Failed to allocate IP: no available IPs" } };
    const config = newCluster({ ...on, "load-balancer": { enabled: true, cidrs: ["10.0.0.1/32"] } });
    expect(await observe(config, { spec }, warning)).toMatchObject({
      working: false,
      reason: expect.stringContaining("no available IPs"),
    });
  });

  test("is not ready without Traefik", async () => {
    const { facts } = await plan(inClass("cilium"));
    expect(await observeIngress(facts, fakeKube({}), signal)).toMatchObject({ working: false });
  });

  test("is not ready without its default certificate", async () => {
    const config = newCluster({ ingress: { enabled: true, "default-tls-secret": "web" } });
    const secret = { "secrets/web": { metadata: { namespace: "kube-system", name: "web" } } };
    expect(await observe(config, addressed)).toMatchObject({
      reason: expect.stringContaining("no Secret kube-system/web"),
    });
    expect(await observe(config, addressed, secret)).toMatchObject({ working: true });
  });
});
