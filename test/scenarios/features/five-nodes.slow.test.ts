import { afterAll, beforeAll, describe, expect, test } from "vitest";
import { becomesReady, bootstrap, k8s, kubectl } from "../../expect-node.ts";
import { hostsUnavailable } from "../../hosts/available.ts";
import { createHost } from "../../hosts/host.ts";
import type { Host } from "../../hosts/types.ts";
import { createNode, createNodeNetwork } from "../../node.ts";
import { allImages, stagedForTests } from "../../stage.ts";
import { etcdConfig, joins, joinToken } from "../membership/join/nodes.ts";
import { fetches, fieldOf, startPod } from "../membership/join/pods.ts";
import { startNameServer } from "./name-server.ts";
import { apply, featureMessages, reads, routes, webServer } from "./visitor.ts";
import { busyDeployment, ledgerSet } from "./workloads.ts";

const reason = hostsUnavailable();
if (reason !== undefined) console.log(`skipped: ${reason}`);

const names = ["n1", "n2", "n3", "w1", "w2"];
const features = ["dns", "load-balancer", "gateway", "ingress", "local-storage", "metrics-server"];
const outside = "192.0.2.7";
const within = { timeout: 420_000, interval: 3_000 };

const policy = (name: string, ingress: readonly object[]) => ({
  apiVersion: "networking.k8s.io/v1",
  kind: "NetworkPolicy",
  metadata: { name },
  spec: { podSelector: {}, policyTypes: ["Ingress"], ingress },
});

describe.skipIf(reason !== undefined)("all features on three control planes and two workers", () => {
  const open = new AsyncDisposableStack();
  let hosts: readonly Host[];
  let n1: Host;
  let visitor: Host;

  beforeAll(async () => {
    const staged = await stagedForTests({ images: allImages });
    const network = open.use(await createNodeNetwork(staged));
    hosts = await Promise.all(names.map(async (name) => open.use(await createNode({ staged, network, name }))));
    n1 = hosts[0] as Host;
    visitor = open.use(await createHost({ network, name: "visitor", systemd: false }));
    for (const host of hosts) await startNameServer(host, outside);
    await bootstrap(n1, `${etcdConfig}cluster-config: { network: { enabled: true }, dns: { enabled: true } }`);
    await becomesReady(n1);
    // The web server is on the only node so far.
    await apply(n1, webServer);
    for (const host of hosts.slice(1)) {
      await joins(host, host.name, await joinToken(n1, host.name, ...(host.name.startsWith("w") ? ["--worker"] : [])));
    }
    await startPod(n1, "client", "w2");
  }, 1_500_000);
  afterAll(() => open.disposeAsync());

  const inPod = async (pod: string, script: string) =>
    (await k8s(n1, ["kubectl", "exec", pod, "--", "sh", "-c", script])).stdout;
  const ingressAddress = () =>
    fieldOf(n1, "--namespace=kube-system", "service/cilium-ingress", ".status.loadBalancer.ingress[0].ip");

  test("work after they were enabled", async () => {
    await n1.run("k8s", "set", "load-balancer.cidrs=10.77.0.200-10.77.0.209");
    await n1.run("k8s", "enable", ...features);
    const enabled = features.map(() => expect.stringMatching(/^enabled( at|,|$)/));
    await expect.poll(() => featureMessages(n1, ...features), within).toEqual(enabled);
  });

  test("a Pod on a worker resolves names of the cluster and others", async () => {
    const lookup = (name: string) => expect.poll(() => inPod("client", `nslookup ${name}`), within);
    await lookup("kubernetes.default.svc.cluster.local").toContain("10.152.183.1\n");
    await lookup("www.example.com").toContain(outside);
  });

  test("all nodes have metrics, by which an autoscaler adds a Pod", async () => {
    await apply(n1, busyDeployment);
    const measured = async () => (await kubectl(n1, "top", "node")).match(/^\w+(?= +\d+m )/gm);
    await expect.poll(measured, within).toEqual(names);
    await expect.poll(() => fieldOf(n1, "deployment", "busy", ".spec.replicas"), within).toBe("2");
    await kubectl(n1, "delete", "deployment/busy", "hpa/busy");
  });

  test("a replica of a StatefulSet reads what its earlier Pod wrote", async () => {
    await apply(n1, [ledgerSet()]);
    await expect.poll(() => inPod("ledger-2", "cat /data/names"), within).toBe("ledger-2\n");
    await kubectl(n1, "delete", "pod", "ledger-1");
    await expect.poll(() => inPod("ledger-1", "cat /data/names"), within).toBe("ledger-1\nledger-1\n");
  });

  test("an Ingress and an HTTPRoute answer by host name, with the visitor's address", async () => {
    await apply(n1, routes);
    for (const url of ["http://ingress.test", "https://ingress.test", "http://gateway.test"]) {
      await reads(visitor, url, await ingressAddress(), `${new URL(url).hostname}: ${visitor.address}`);
    }
  });

  test("network policies deny and allow connections between nodes", async () => {
    await startPod(n1, "server", "n2");
    const address = await fieldOf(n1, "pod", "server", ".status.podIP");
    await fetches(n1, "client", address, "server");
    await apply(n1, [policy("deny-all", [])]);
    await expect.poll(() => inPod("client", `echo | nc -w 3 ${address} 80 || echo denied`), within).toBe("denied\n");
    await apply(n1, [policy("allow-client", [{ from: [{ podSelector: { matchLabels: { run: "client" } } }] }])]);
    await fetches(n1, "client", address, "server");
    await kubectl(n1, "delete", "networkpolicy", "--all");
  });

  test("the address of the ingress answers after the power of its node was cut", async () => {
    await kubectl(n1, "label", "node", "n1", "node.kubernetes.io/exclude-from-external-load-balancers=");
    const path = "jsonpath={.items[?(@.status.serviceName=='cilium-ingress')].status.node}";
    const announcer = () => kubectl(n1, "get", "servicel2statuses", "-A", "-o", path);
    await expect.poll(announcer, within).toBeOneOf(names.slice(1));
    const [address, name] = [await ingressAddress(), await announcer()];
    await (hosts[names.indexOf(name)] as Host).cutPower();
    const began = performance.now();
    await reads(visitor, "http://ingress.test", address, `ingress.test: ${visitor.address}`);
    console.log(`answered ${((performance.now() - began) / 1000).toFixed(0)} s after the end of ${name}`);
  });
});
