import { afterAll, beforeAll, describe, expect, test } from "vitest";
import { becomesReady, bootstrap, kubectl } from "../../expect-node.ts";
import { hostsUnavailable } from "../../hosts/available.ts";
import { createHost } from "../../hosts/host.ts";
import type { Host } from "../../hosts/types.ts";
import { createNode, createNodeNetwork } from "../../node.ts";
import { stagedForTests } from "../../stage.ts";
import { joins, joinToken } from "../membership/join/nodes.ts";
import { fieldOf } from "../membership/join/pods.ts";
import { create, hasNote, request, soon } from "./site.ts";
import { apply, featureMessages, reads, routes, webServer } from "./visitor.ts";

const reason = hostsUnavailable();
if (reason !== undefined) console.log(`skipped: ${reason}`);

const balanced = (name: string, port: number) => ({
  apiVersion: "v1",
  kind: "Service",
  metadata: { name },
  spec: { type: "LoadBalancer", selector: { app: "web" }, ports: [{ port, targetPort: 80 }] },
});

describe.skipIf(reason !== undefined)("Services on the nodes' addresses", () => {
  const stack = new AsyncDisposableStack();
  let founder: Host;
  let worker: Host;
  let client: Host;

  beforeAll(async () => {
    const staged = await stagedForTests({ images: ["metallb-controller", "metallb-speaker", "traefik"] });
    const network = stack.use(await createNodeNetwork(staged));
    founder = stack.use(await createNode({ staged, network, name: "n1" }));
    worker = stack.use(await createNode({ staged, network, name: "w1" }));
    client = stack.use(await createHost({ network, name: "client", systemd: false }));
    await bootstrap(founder);
    await apply(founder, webServer);
    await joins(worker, "w1", await joinToken(founder, "--worker"));
    await becomesReady(worker);
  });
  afterAll(() => stack.disposeAsync());

  const hasAddresses = (name: string, hosts: readonly Pick<Host, "address">[], namespace = "default") =>
    expect
      .poll(
        () => fieldOf(founder, `--namespace=${namespace}`, `service/${name}`, ".status.loadBalancer.ingress[*].ip"),
        soon,
      )
      .toBe(hosts.map(({ address }) => address).join(" "));

  test("keep the client's address on the nodes with their Pods, and share the nodes by port", async () => {
    await hasAddresses("web", [founder]);
    await reads(client, "http://web.test", founder.address, `web.test: ${client.address}`);
    await create(founder, balanced("second", 8081));
    await hasAddresses("second", [founder, worker]);
    await reads(client, "http://web.test", `${worker.address}:8081`, "web.test: ");
  });

  test("never take the port of SSH, of k8sd, of another Service or of a program", async () => {
    await founder.run("systemd-run", "--unit=own", "busybox", "httpd", "-f", "-p", "2222", "-h", "/etc");
    await worker.run("systemd-run", "--unit=own", "busybox", "httpd", "-f", "-p", "2222", "-h", "/etc");
    const ports = { ssh: 22, api: 6443, rival: 8081, program: 2222 };
    await create(founder, ...Object.entries(ports).map(([name, port]) => balanced(name, port)));
    await hasNote(worker, "Service default/ssh: has no address: port 22/TCP of the nodes is reserved for SSH");
    await hasNote(
      founder,
      "default/api: has no address: port 6443/TCP of the nodes is reserved for the Kubernetes API",
    );
    await hasNote(founder, "default/rival: has no address: the Service default/second has port 8081/TCP");
    await hasNote(founder, "default/program: has no address: a program or Pod on n1 uses port 2222/TCP");
    expect(await kubectl(founder, "describe", "service", "ssh")).toMatch(/Warning +PortReserved/);
    expect(await request(client, worker, "http://w1:2222/hostname")).toMatch(/^200 /);
    await worker.run("systemctl", "stop", "own");
    await hasAddresses("program", [worker]);
    await kubectl(founder, "delete", "service", ...Object.keys(ports));
  });

  test("give port 80 to the ingress when it is free, on the chosen nodes", async () => {
    await founder.run("k8s", "set", "ingress.enabled=true", "ingress.node-selector=kubernetes.io/hostname=typo");
    await expect
      .poll(() => featureMessages(founder, "ingress"), soon)
      .toEqual([expect.stringMatching(/^not ready: no node can run ck-traefik, .*kubernetes\.io\/hostname=typo/)]);
    await founder.run("k8s", "set", "ingress.node-selector=kubernetes.io/hostname=w1");
    await hasNote(founder, "cilium-ingress: has no address: the Service default/web has port 80/TCP");
    expect((await featureMessages(founder, "ingress"))[0]).toMatch(/^not ready/);
    await kubectl(founder, "patch", "service", "web", "-p", '{"spec":{"type":"ClusterIP"}}');
    await create(founder, ...routes.filter(({ kind }) => kind === "Ingress"));
    await hasAddresses("cilium-ingress", [worker], "kube-system");
    await reads(client, "http://ingress.test", worker.address, `ingress.test: ${client.address}`);
  });

  test("lose the addresses when the key is off, and the status names the key", async () => {
    await founder.run("k8s", "set", "load-balancer.node-addresses=false");
    await hasAddresses("second", []);
    await hasNote(founder, "k8s set load-balancer.node-addresses=true");
    await expect
      .poll(async () => (await featureMessages(founder, "ingress"))[0], soon)
      .toMatch(/^enabled at the node ports 3\d+ and/);
    await founder.run("k8s", "set", "load-balancer.node-addresses=true");
    await hasAddresses("second", [founder, worker]);
  });

  test("move to MetalLB's pool, and share its only address with the ingress", async () => {
    const pool = { address: "10.77.0.200" };
    const share = "metallb.io/allow-shared-ip=one";
    await kubectl(founder, "annotate", "service", "second", share);
    await kubectl(founder, "-n", "kube-system", "annotate", "service", "cilium-ingress", share);
    await founder.run("k8s", "set", "load-balancer.enabled=true", `load-balancer.cidrs=${pool.address}/32`);
    await hasNote(founder, /has no address: Failed to allocate IP/);
    await founder.run("k8s", "set", "ingress.external-traffic-policy=Cluster");
    await hasAddresses("second", [pool]);
    await hasAddresses("cilium-ingress", [pool], "kube-system");
    await reads(client, "http://ingress.test", pool.address, "ingress.test: ");
    await reads(client, "http://web.test", `${pool.address}:8081`, "web.test: ");
  });
});
