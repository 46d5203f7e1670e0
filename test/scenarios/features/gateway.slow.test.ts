import { setTimeout as delay } from "node:timers/promises";
import { afterAll, beforeAll, describe, expect, test } from "vitest";
import { supportedFeatures } from "../../../packages/k8sd/src/subsystems/features/gateway/accept-classes.ts";
import { bootstrap, kubectl } from "../../expect-node.ts";
import { hostsUnavailable } from "../../hosts/available.ts";
import { createHost } from "../../hosts/host.ts";
import { createNetwork } from "../../hosts/network.ts";
import type { Host } from "../../hosts/types.ts";
import { createNode } from "../../node.ts";
import { stagedForTests } from "../../stage.ts";
import { fieldOf } from "../membership/join/pods.ts";
import { create, hasNote, request, site, soon } from "./site.ts";
import { apply, featureMessages, webServer } from "./visitor.ts";

const reason = hostsUnavailable();
if (reason !== undefined) console.log(`skipped: ${reason}`);

const object = (kind: string, name: string, spec: object) => ({
  apiVersion: "gateway.networking.k8s.io/v1",
  kind,
  metadata: { name },
  spec,
});
const listener = (protocol: string, port: number, more = {}) => ({ name: `port-${port}`, protocol, port, ...more });
const gateway = (name: string, listeners: object[], more = {}) =>
  object("Gateway", name, { gatewayClassName: "ck-gateway", listeners, ...more });
const route = (kind: string, name: string, more = {}) =>
  object(kind, name, { parentRefs: [{ name }], rules: [{ backendRefs: [{ name: "web", port: 8000 }] }], ...more });

describe.skipIf(reason !== undefined)("the gateway alone, on the node's address", () => {
  const stack = new AsyncDisposableStack();
  let host: Host;
  let client: Host;

  beforeAll(async () => {
    const network = stack.use(await createNetwork());
    host = stack.use(await createNode({ staged: await stagedForTests({ images: ["traefik"] }), network }));
    client = stack.use(await createHost({ network, name: "client", systemd: false }));
    await bootstrap(host, "cluster-config: { network: { enabled: true }, gateway: { enabled: true } }");
  });
  afterAll(() => stack.disposeAsync());

  const responds = (url: string, answer: string) =>
    expect.poll(() => request(client, host, `${url}/cgi-bin/visitor`), { ...soon, message: url }).toMatch(answer);
  const features = (name: string) => fieldOf(host, "gatewayclass", name, ".status.supportedFeatures[*].name");

  test("accepts its classes before Traefik runs", async () => {
    await expect.poll(() => featureMessages(host, "gateway"), soon).toEqual(["enabled"]);
    await create(host, object("GatewayClass", "second", { controllerName: "traefik.io/gateway-controller" }));
    await kubectl(host, "wait", "gatewayclass", "--all", "--for=condition=Accepted", "--timeout=60s");
    expect(await kubectl(host, "get", "daemonsets", "-A", "-o", "name")).toBe("");
  });

  test("serves HTTP, TCP and TLS on any port", async () => {
    const spec = { selector: { app: "web" }, ports: [{ port: 8000, targetPort: 80 }] };
    await apply(
      host,
      webServer.map((each) => (each.kind === "Service" ? { ...each, spec } : each)),
    );
    const files = ["-keyout", "/tmp/tls.key", "-out", "/tmp/tls.crt"];
    await host.run("openssl", "req", "-x509", "-newkey", "rsa:2048", "-nodes", "-subj", "/CN=tls.test", ...files);
    await kubectl(host, "create", "secret", "tls", "tls", "--cert=/tmp/tls.crt", "--key=/tmp/tls.key");
    await create(
      host,
      gateway("http", [listener("HTTP", 8080)]),
      route("HTTPRoute", "http"),
      gateway("tcp", [listener("TCP", 5432)], { gatewayClassName: "second" }),
      route("TCPRoute", "tcp"),
      gateway("tls", [listener("TLS", 8443, { tls: { mode: "Terminate", certificateRefs: [{ name: "tls" }] } })]),
      route("TLSRoute", "tls", { hostnames: ["tls.test"] }),
    );
    await responds("http://http.test:8080", `200 http.test:8080: ${client.address}`);
    await responds("http://tcp.test:5432", "200 tcp.test:5432");
    await responds("https://tls.test:8443", "200 tls.test:8443");
    await expect.poll(() => featureMessages(host, "gateway"), soon).toEqual([`enabled at ${host.address}, 3 Gateways`]);
  });

  test("claimed the same features as Traefik", async () => {
    expect(await fieldOf(host, "gatewayclass", "ck-gateway", ".status.conditions[0].message")).toContain("Handled");
    expect((await features("ck-gateway")).split(" ")).toEqual(supportedFeatures);
  });

  test("keeps serving when a listener asks for a reserved port or one in use", async () => {
    await host.run("systemd-run", "busybox", "httpd", "-f", "-p", "9000");
    const ports = () => fieldOf(host, "--namespace=kube-system", "service/cilium-ingress", ".spec.ports[*].nodePort");
    const before = await ports();
    await create(host, gateway("taken", [listener("TCP", 6443), listener("HTTP", 9000)]));
    await hasNote(host, "port 6443 is not served: it is reserved for the Kubernetes API");
    await hasNote(host, `port 9000 is not served: a program or Pod on ${host.name} uses it`);
    await kubectl(host, "wait", "gateway/taken", "--for=condition=Programmed=false", "--timeout=100s");
    expect(await ports()).toBe(before);
    expect(await kubectl(host, "get", "events", "-n", "kube-system")).not.toContain("PortInUse");
    await responds("http://http.test:8080", "200 http.test:8080");
  });

  test("refuses an address of its own, and reports routes that collide", async () => {
    const own = gateway("own", [listener("HTTP", 80)], { addresses: [{ value: "10.77.0.209" }] });
    await expect(create(host, own)).rejects.toThrow("Remove spec.addresses");
    await create(host, gateway("rival", [listener("HTTP", 8080)]), route("HTTPRoute", "rival"));
    await hasNote(
      host,
      "default/rival: its routes for all hosts on port 8080 collide with those of the Gateway default/http",
    );
  });

  test("reports a Gateway as programmed only while it has an address", async () => {
    const programmed = () => fieldOf(host, "gateway", "http", '.status.conditions[?(@.type=="Programmed")].reason');
    await host.run("k8s", "set", "load-balancer.node-addresses=false");
    await expect.poll(programmed, soon).toBe("AddressNotAssigned");
    // Traefik does not keep writing its own opinion.
    const version = () => fieldOf(host, "gateway", "http", ".metadata.resourceVersion");
    const isSteady = async () => (await version()) === (await delay(5_000).then(version));
    await expect.poll(isSteady, { timeout: 30_000 }).toBe(true);
    // Also when its next write comes in another second.
    const state = () => fieldOf(host, "gateway", "http", ".status}{.metadata.resourceVersion");
    const before = await state();
    const manager = await fieldOf(
      host,
      "--show-managed-fields",
      "gateway/http",
      '.metadata.managedFields[?(@.subresource=="status")].manager',
    );
    const later = {
      "conditions/1/status": "True",
      "conditions/1/lastTransitionTime": "2100-01-01T00:00:00Z",
      "listeners/0/conditions/0/lastTransitionTime": "2100-01-01T00:00:00Z",
    };
    const patch = Object.entries(later).map(([path, value]) => ({ op: "replace", path: `/status/${path}`, value }));
    await kubectl(
      host,
      "patch",
      "gateway",
      "http",
      "--subresource=status",
      `--field-manager=${manager}`,
      "--type=json",
      "-p",
      JSON.stringify(patch),
    );
    expect(await state()).toBe(before);
    await host.run("k8s", "set", "load-balancer.node-addresses=true");
    await expect.poll(programmed, soon).toBe("Programmed");
  });

  test("publishes no Ingress on a Gateway's port", async () => {
    await kubectl(host, "delete", "httproutes", "--all");
    await host.run("k8s", "enable", "ingress");
    await create(host, JSON.parse(JSON.stringify(site("shop")).replace(":80}", ":8000}")));
    await responds("http://shop.test", "200 shop.test");
    await responds("http://shop.test:8080", "404 ");
  });
});
