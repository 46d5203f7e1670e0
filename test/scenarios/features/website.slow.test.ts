import { afterAll, beforeAll, describe, expect, test } from "vitest";
import { webImage } from "../../../packaging/upstream/images/names.ts";
import { k8s, kubectl } from "../../expect-node.ts";
import { hostsUnavailable } from "../../hosts/available.ts";
import { createHost } from "../../hosts/host.ts";
import { createNetwork } from "../../hosts/network.ts";
import type { Host } from "../../hosts/types.ts";
import { createNode } from "../../node.ts";
import { stagedForTests } from "../../stage.ts";
import { type } from "../manual/reader.ts";
import { fieldOf } from "../membership/join/pods.ts";
import { startAcmeServer } from "./acme-server.ts";
import { startNameServer } from "./name-server.ts";
import { create, hasNote, notes, request, site, soon } from "./site.ts";
import { apply, featureMessages, leavesNothing, webServer } from "./visitor.ts";

const reason = hostsUnavailable();
if (reason !== undefined) console.log(`skipped: ${reason}`);

const nginx = (name: string) => `nginx.ingress.kubernetes.io/${name}`;
const password = { [nginx("auth-type")]: "basic", [nginx("auth-secret")]: "auth" };
const page = "/cgi-bin/visitor";

describe.skipIf(reason !== undefined)("a website on one node", () => {
  const stack = new AsyncDisposableStack();
  let host: Host;
  let client: Host;
  let acmeRoot: string;

  beforeAll(async () => {
    const network = stack.use(await createNetwork());
    const images = ["coredns", "traefik", "cert-manager-controller", "cert-manager-acmesolver"] as const;
    host = stack.use(await createNode({ staged: await stagedForTests({ images }), network }));
    client = stack.use(await createHost({ network, name: "client", systemd: false }));
    await startNameServer(host, host.address);
    await client.writeFile("/etc/hosts", `127.0.0.1 localhost\n${host.address} shop.example locked.test shim.test\n`);
  });
  afterAll(() => stack.disposeAsync());

  const typeOnNode = (command: string, option = "") =>
    type(host, "docs/ingress.md", command, { "sudo ": "", "=nginx": `=${webImage}` }, option);
  const get = (url: string, ...options: string[]) => request(client, host, url, ...options);
  const responds = (name: string, answer: string, ...options: string[]) =>
    expect.poll(() => get(`http://${name}.test${page}`, ...options), { ...soon, message: name }).toMatch(answer);
  const isServed = (name: string, ...options: string[]) =>
    responds(name, `200 ${name}.test: ${client.address}`, ...options);

  test("is served on port 80 after the commands of the manual", async () => {
    await typeOnNode("sudo k8s bootstrap", `--address ${host.address} --timeout 5m`);
    await host.run("k8s", "disable", "metrics-server", "local-storage");
    await typeOnNode("sudo k8s enable ingress");
    await typeOnNode("sudo k8s kubectl create deployment shop --image=nginx --port=80");
    await typeOnNode("sudo k8s kubectl expose deployment shop");
    await typeOnNode("sudo k8s kubectl create ingress shop --rule='shop.example/*=shop:80'");
    await expect.poll(() => featureMessages(host, "ingress"), soon).toEqual([`enabled at ${host.address}, 1 host`]);
    await expect.poll(() => get("http://shop.example"), soon).toMatch(/^200 /);
    await type(client, "docs/ingress.md", "curl http://shop.example", {}, "--fail");
    expect(await fieldOf(host, "ingress", "shop", ".status.loadBalancer.ingress[0].ip")).toBe(host.address);
    expect(await notes(host)).not.toContain("Ingress");
  });

  test("gets a certificate that verifies from one setting, redirects to it, and renews it", async () => {
    const acme = await startAcmeServer(client, 150);
    await host.run("k8s", "set", `ingress.acme-server=${acme.directory}`, `ingress.acme-server-ca=${acme.ca}`);
    await typeOnNode("sudo k8s set ingress.acme-email=you@shop.example");
    await typeOnNode(
      `sudo k8s kubectl patch ingress shop --patch='{"spec": {"tls": [{"hosts": ["shop.example"], "secretName": "shop-tls"}]}}'`,
    );
    acmeRoot = acme.rootFile;
    const verified = () => client.tryRun(["curl", "-fsS", "--cacert", acmeRoot, "https://shop.example"]);
    await expect.poll(verified, { ...soon, timeout: 300_000 }).toMatchObject({ exitCode: 0 });
    expect(await get("http://shop.example/a?b", "--include")).toMatch(
      /^308 .*Location: https:\/\/shop\.example\/a\?b\r/s,
    );
    const connect = "openssl s_client -connect shop.example:443 </dev/null 2>/dev/null | openssl x509 -noout -serial";
    const serial = async () => (await client.run("sh", "-c", connect)).stdout;
    await expect.poll(serial, { ...soon, interval: 5_000 }).not.toBe(await serial());
    expect(await verified()).toMatchObject({ exitCode: 0 });
  });

  test("gets a certificate behind a password and a forced redirect, and from its own issuer annotation", async () => {
    const secure = (name: string, annotations: Record<string, string>) =>
      site(name, annotations, { ingressClassName: "nginx", tls: [{ hosts: [`${name}.test`], secretName: name }] });
    await create(
      host,
      secure("locked", { ...password, [nginx("force-ssl-redirect")]: "true" }),
      secure("shim", { "cert-manager.io/cluster-issuer": "ck-acme" }),
    );
    for (const name of ["locked", "shim"]) {
      const handshake = () => client.tryRun(["curl", "-sS", "--cacert", acmeRoot, `https://${name}.test`]);
      await expect.poll(handshake, { ...soon, message: name }).toMatchObject({ exitCode: 0 });
    }
    await kubectl(host, "delete", "ingress", "locked", "shim");
    await host.run("k8s", "set", "ingress.acme-email=");
    await leavesNothing(host, "cert-manager");
    expect(await kubectl(host, "get", "secret", "shop-tls", "-o", "name")).toContain("shop-tls");
  });

  test("is served in the classes of other distributions, with the client's address", async () => {
    await apply(
      host,
      webServer.map((each) =>
        each.kind === "Service" ? { ...each, spec: { selector: { app: "web" }, ports: [{ port: 80 }] } } : each,
      ),
    );
    const own = { apiVersion: "networking.k8s.io/v1", kind: "IngressClass", metadata: { name: "own" } };
    const named = ["cilium", "nginx", "public", "traefik", "own"];
    await create(
      host,
      { ...own, spec: { controller: "traefik.io/ingress-controller" } },
      ...[...named, "typo"].map((name) => site(name, {}, { ingressClassName: name })),
      site("annotated", { "kubernetes.io/ingress.class": "nginx" }),
    );
    for (const name of [...named, "annotated"]) await isServed(name);
    await hasNote(host, "Ingress default/typo: is not served: no controller has the class typo");
    expect(await kubectl(host, "describe", "ingress", "typo")).toContain("UnknownClass");
  });

  test("keeps the password, the allow-list and the affinity of ingress-nginx", async () => {
    const hash = (await host.run("openssl", "passwd", "-apr1", "secret")).stdout;
    await kubectl(host, "create", "secret", "generic", "auth", `--from-literal=auth=user:${hash}`);
    await create(
      host,
      site("password", password, { ingressClassName: "nginx" }),
      site("classless", password),
      site("allowed", { [nginx("whitelist-source-range")]: "192.0.2.0/24" }, { ingressClassName: "public" }),
      site("sticky", { [nginx("affinity")]: "cookie" }),
    );
    for (const name of ["password", "classless"]) {
      await responds(name, "401 ");
      await isServed(name, "--user", "user:secret");
    }
    await responds("allowed", "403 ");
    const { spec } = site("public", {}, { ingressClassName: "public" }, "/cgi-bin");
    await create(host, site("no-secret", { ...password, [nginx("auth-secret")]: "missing" }, spec));
    await responds("public", "403 ");
    await responds("sticky", "Set-Cookie", "--include");
  });

  test("is never open when its class cannot enforce its access control", async () => {
    await create(host, site("moved", password, { ingressClassName: "cilium" }));
    const answers = new Set<string>();
    const seen = async () => answers.add((await get(`http://moved.test${page}`)).slice(0, 3));
    await expect.poll(seen, { ...soon, interval: 50 }).toContain("403");
    expect(answers).not.toContain("200");
    await hasNote(
      host,
      /default\/moved: is not served, because its class ignores .*auth-type\. To use it, set spec.ingressClassName to nginx/,
    );

    // The open Ingress of the same host leads to the same Service.
    const { spec } = site("nginx", {}, { ingressClassName: "nginx" }, "/cgi-bin");
    await create(host, site("denied", { [nginx("denylist-source-range")]: client.address }, spec));
    await responds("nginx", "403 ");
    expect(await get("http://nginx.test/")).toMatch(/^200 /);

    await create(host, site("moved", {}, { ingressClassName: "cilium" }));
    await isServed("moved");
  });

  test("rewrites several paths, and serves wildcards and hosts whose certificate is missing", async () => {
    const rewritten = site("rewrite", { [nginx("rewrite-target")]: "/$2" }).spec.rules.map(({ host: name, http }) => ({
      host: name,
      http: {
        paths: ["a", "b"].map((each) => ({
          ...http.paths[0],
          path: `/${each}(/|$)(.*)`,
          pathType: each === "a" ? "ImplementationSpecific" : "Prefix",
        })),
      },
    }));
    await create(
      host,
      site("rewrite", { [nginx("rewrite-target")]: "/$2" }, { rules: rewritten }),
      site("moved-on", { [nginx("rewrite-target")]: "https://new.test/" }, { rules: [{ host: "moved-on.test" }] }),
      site("wild", {}, { rules: site("*.wild").spec.rules }),
      site("no-name", {}, { tls: [{ hosts: ["no-name.test"] }] }),
      site("missing", {}, { ingressClassName: "nginx", tls: [{ hosts: ["missing.test"], secretName: "missing" }] }),
    );
    const pages = ["http://rewrite.test/a", "http://rewrite.test/b", "http://one.wild.test"];
    for (const url of [...pages, "https://no-name.test", "https://missing.test"]) {
      await expect.poll(() => get(url + page), { ...soon, message: url }).toMatch(/^200 /);
    }
    await hasNote(host, "default/missing: its Secret missing does not exist, so HTTPS uses the default certificate");
    await hasNote(host, "default/moved-on: is not served: it has no path");
  });

  test("runs Traefik's Middleware, and names a missing one", async () => {
    await create(
      host,
      site("header", { "traefik.ingress.kubernetes.io/router.middlewares": "default-header@kubernetescrd" }),
    );
    await hasNote(host, "Traefik has no Middleware default-header@kubernetescrd");
    const spec = { headers: { customResponseHeaders: { "X-Shop": "open" } } };
    await create(host, { apiVersion: "traefik.io/v1alpha1", kind: "Middleware", metadata: { name: "header" }, spec });
    await responds("header", "X-Shop: open", "--include");
  });

  test("speaks HTTP/2 to a backend by its appProtocol, and refuses an ExternalName in each class", async () => {
    const server =
      'require("http2").createServer((request, response) => response.end(request.httpVersion)).listen(7000)';
    await host.run("systemd-run", "/snap/k8s/current/bin/node", "-e", server);
    const to = (name: string, service: string, ingressClassName = "cilium") =>
      site(
        name,
        {},
        { ingressClassName, rules: JSON.parse(JSON.stringify(site(name).spec.rules).replace('"web"', `"${service}"`)) },
      );
    const service = (name: string, spec: object) => ({ apiVersion: "v1", kind: "Service", metadata: { name }, spec });
    await create(
      host,
      service("grpc", { ports: [{ name: "grpc", port: 80, appProtocol: "kubernetes.io/h2c" }] }),
      {
        apiVersion: "discovery.k8s.io/v1",
        kind: "EndpointSlice",
        metadata: { name: "grpc", labels: { "kubernetes.io/service-name": "grpc" } },
        addressType: "IPv4",
        ports: [{ name: "grpc", port: 7000 }],
        endpoints: [{ addresses: [host.address] }],
      },
      to("grpc", "grpc"),
      service("alias", { type: "ExternalName", externalName: "web.default.svc.cluster.local", ports: [{ port: 80 }] }),
      to("alias", "alias"),
      to("nginx-alias", "alias", "nginx"),
    );
    await responds("grpc", "200 2.0");
    await responds("nginx-alias", "503 ");
    await responds("alias", "404 ");
    await hasNote(host, "default/alias: its Service alias has the type ExternalName");
  });

  test("believes only trusted proxies, and takes more arguments", async () => {
    const forwarded = ["-H", "X-Forwarded-For: 203.0.113.9", "-H", "X-Forwarded-Proto: https"];
    await isServed("cilium", ...forwarded);
    expect(await get("http://shop.example", ...forwarded)).toMatch(/^308 /);
    await host.run("k8s", "set", `ingress.trusted-proxies=${client.address}`, "ingress.extra-args=--accesslog=true");
    await responds("cilium", "cilium.test: 203.0.113.9", ...forwarded);
    await expect.poll(() => get("http://shop.example", ...forwarded), soon).toMatch(/^200 /);
    const log = () => kubectl(host, "-n", "kube-system", "logs", "-l", "app.kubernetes.io/name=ck-traefik");
    await expect.poll(log, soon).toContain(`GET ${page}`);
  });

  test("refuses an invalid value by its key, and changes nothing", async () => {
    const before = await host.run("k8s", "get", "ingress");
    const refused = await k8s(host, ["set", "ingress.https-redirect=false", "ingress.trusted-proxies=proxy.example"]);
    expect(refused).toMatchObject({ exitCode: 1, stderr: expect.stringContaining("ingress.trusted-proxies") });
    expect(await host.run("k8s", "get", "ingress")).toEqual(before);
  });

  test("resolves kube-dns, and names the key for policies that select it", async () => {
    const lookup = async () =>
      (await k8s(host, ["kubectl", "exec", "web", "--", "nslookup", "kube-dns.kube-system.svc.cluster.local"])).stdout;
    const address = await fieldOf(host, "--namespace=kube-system", "service/kube-dns", ".spec.clusterIP");
    await expect.poll(lookup, soon).toContain(address);
    const to = [{ namespaceSelector: {}, podSelector: { matchLabels: { "k8s-app": "kube-dns" } } }];
    const spec = { podSelector: { matchLabels: { app: "web" } }, policyTypes: ["Egress"], egress: [{ to }] };
    await create(host, { apiVersion: "networking.k8s.io/v1", kind: "NetworkPolicy", metadata: { name: "dns" }, spec });
    await hasNote(host, "k8s set dns.kube-dns-label=true");
    await host.run("k8s", "set", "dns.kube-dns-label=true");
    await expect.poll(() => notes(host), soon).not.toContain("kube-dns-label");
    await expect.poll(lookup, soon).toContain(address);
  });
});
