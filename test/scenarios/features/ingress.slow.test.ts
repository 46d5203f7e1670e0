import { afterAll, beforeAll, describe, expect, test } from "vitest";
import { bootstrap, k8s, kubectl } from "../../expect-node.ts";
import { hostsUnavailable } from "../../hosts/available.ts";
import { createHost } from "../../hosts/host.ts";
import { createNetwork, type Network } from "../../hosts/network.ts";
import type { Host } from "../../hosts/types.ts";
import { createNode } from "../../node.ts";
import { stagedForTests } from "../../stage.ts";
import { fieldOf } from "../membership/join/pods.ts";
import { apply, featureMessages, leavesNothing, reads, routes, webServer } from "./visitor.ts";

const reason = hostsUnavailable();
if (reason !== undefined) console.log(`skipped: ${reason}`);

const config = `
cluster-config:
  network: { enabled: true }
  load-balancer: { enabled: true, cidrs: [10.77.0.200-10.77.0.209] }
  ingress: { enabled: true }
  gateway: { enabled: true }
`;

describe.skipIf(reason !== undefined)("ingress and gateway", () => {
  let network: Network;
  let host: Host;
  let visitor: Host;

  beforeAll(async () => {
    network = await createNetwork();
    const staged = await stagedForTests({ images: ["metallb-controller", "metallb-speaker", "traefik"] });
    host = await createNode({ staged, network });
    visitor = await createHost({ network, name: "visitor", systemd: false });
    await bootstrap(host, config);
  });
  afterAll(async () => {
    await visitor?.[Symbol.asyncDispose]();
    await host?.[Symbol.asyncDispose]();
    await network?.[Symbol.asyncDispose]();
  });

  const service = (field: string) => fieldOf(host, "--namespace=kube-system", "service/cilium-ingress", field);

  test("pass a request on by its host name, with the visitor's address", async () => {
    const messages = () => featureMessages(host, "load-balancer", "ingress", "gateway");
    await expect
      .poll(messages, { timeout: 300_000, interval: 1_000 })
      .toEqual(["enabled, L2 mode", "enabled at 10.77.0.200, 0 hosts", "enabled"]);
    await apply(host, [...webServer, ...routes]);
    const address = await service(".status.loadBalancer.ingress[0].ip");
    await reads(visitor, "http://ingress.test", address, `ingress.test: ${visitor.address}`);
    await reads(visitor, "https://ingress.test", address, `ingress.test: ${visitor.address}`);
    await reads(visitor, "http://gateway.test", address, `gateway.test: ${visitor.address}`);
    expect(await fieldOf(host, "ingress", "web", ".status.loadBalancer.ingress[0].ip")).toBe(address);
    expect(await fieldOf(host, "gateway", "web", ".status.addresses[0].value")).toBe(address);
  });

  test("use the default certificate as soon as its Secret exists", async () => {
    const set = await k8s(host, ["set", "ingress.default-tls-secret=site"]);
    expect(set.exitCode, set.stderr).toBe(0);
    const message = async () => (await featureMessages(host, "ingress"))[0];
    await expect.poll(message, { timeout: 60_000 }).toContain("there is no Secret kube-system/site");
    const subject = ["-subj", "/CN=site.test", "-addext", "subjectAltName=DNS:ingress.test"];
    const files = ["-keyout", "/tmp/site.key", "-out", "/tmp/site.crt"];
    await host.run("openssl", "req", "-x509", "-newkey", "rsa:2048", "-nodes", "-days", "9", ...subject, ...files);
    const pair = ["--cert=/tmp/site.crt", "--key=/tmp/site.key"];
    await kubectl(host, "-n", "kube-system", "create", "secret", "tls", "site", ...pair);
    await expect.poll(message, { timeout: 60_000 }).toBe("enabled at 10.77.0.200, 1 host");
    const address = await service(".status.loadBalancer.ingress[0].ip");
    const connect = `openssl s_client -connect ${address}:443 -servername ingress.test </dev/null 2>/dev/null`;
    const certificate = async () =>
      (await visitor.run("sh", "-c", `${connect} | openssl x509 -noout -subject || true`)).stdout;
    // kubelet copies a new Secret into a running Pod within two minutes.
    await expect.poll(certificate, { timeout: 180_000, interval: 1_000 }).toContain("site.test");
  });

  test("learn the visitor's address from a load balancer with the proxy protocol", async () => {
    const set = await k8s(host, ["set", "ingress.enable-proxy-protocol=true"]);
    expect(set.exitCode, set.stderr).toBe(0);
    const address = await service(".status.loadBalancer.ingress[0].ip");
    const lines = [
      `PROXY TCP4 203.0.113.9 ${address} 40000 80`,
      "GET /cgi-bin/visitor HTTP/1.0",
      "Host: ingress.test",
      "",
      "",
    ].join("\\r\\n");
    const request = `exec 3<>/dev/tcp/${address}/80; printf '${lines}' >&3; timeout 5 cat <&3`;
    const answer = async () => (await visitor.tryRun(["bash", "-c", request])).stdout;
    await expect.poll(answer, { timeout: 120_000, interval: 1_000 }).toContain("ingress.test: 203.0.113.9");
  });

  test("respond at port 80 of the node without a load balancer, and only the enabled one", async () => {
    const off = await k8s(host, ["disable", "load-balancer", "gateway"]);
    expect(off.exitCode, off.stderr).toBe(0);
    const node = host.address;
    await reads(visitor, "http://gateway.test", node, "404 page not found");
    await reads(visitor, "http://ingress.test", node, `ingress.test: ${visitor.address}`);
  });

  test("leave the objects of users when they are disabled, and nothing of their own", async () => {
    const off = await k8s(host, ["disable", "ingress"]);
    expect(off.exitCode, off.stderr).toBe(0);
    for (const feature of ["traefik", "ingress", "gateway"]) await leavesNothing(host, feature);
    expect(await kubectl(host, "get", "ingress,gateway,httproute", "-o", "name")).toBe(
      "ingress.networking.k8s.io/web\ngateway.gateway.networking.k8s.io/web\nhttproute.gateway.networking.k8s.io/web\n",
    );
  });

  test("delete those objects and their types with --purge, after naming them", async () => {
    const asked = await k8s(host, ["disable", "gateway", "--purge"]);
    expect(asked.stderr).toContain(
      "  Gateway default/web\n  HTTPRoute default/web\nError: cannot ask for confirmation",
    );
    expect((await k8s(host, ["disable", "gateway", "--purge", "--dry-run"])).exitCode).toBe(0);
    expect(await kubectl(host, "get", "httproute", "-o", "name")).toContain("/web");
    await host.run("k8s", "disable", "gateway", "--purge", "--yes");
    await expect.poll(() => kubectl(host, "get", "crd", "-o", "name"), { interval: 1_000 }).not.toContain("gateway");
    expect(await kubectl(host, "get", "ingress", "-o", "name")).toContain("/web");
  });
});
