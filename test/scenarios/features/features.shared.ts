import { expect, test } from "vitest";
import { k8s, kubectl } from "../../expect-node.ts";
import { fieldOf, startPod } from "../membership/join/pods.ts";
import { sharedCluster, upstreamAnswer } from "../shared-cluster.ts";
import { apply, featureMessages, reads, routes, webServer } from "./visitor.ts";
import { ledgerSet } from "./workloads.ts";

const within = { timeout: 300_000, interval: 1_000 };

async function reports(feature: string, message: string | RegExp): Promise<void> {
  const expected = typeof message === "string" ? message : expect.stringMatching(message);
  await expect.poll(() => featureMessages(sharedCluster().founder, feature), within).toEqual([expected]);
}

async function inPod(pod: string, ...command: string[]): Promise<string> {
  return (await k8s(sharedCluster().founder, ["kubectl", "exec", pod, "--", ...command])).stdout;
}

/** Waits for the address that the load balancer gives to an object. */
async function addressOf(kind: string, path = ".status.loadBalancer.ingress[0].ip"): Promise<string> {
  const address = () => fieldOf(sharedCluster().founder, kind, "web", path);
  await expect.poll(address, within).toMatch(/^10\.77\.0\.20\d$/);
  return address();
}

test("dns resolves Services and outside names for a Pod on a worker", async () => {
  await reports("dns", "enabled at 10.152.183.10");
  await startPod(sharedCluster().founder, "resolver", "w1");
  const lookup = (name: string) => expect.poll(() => inPod("resolver", "nslookup", name), within);
  await lookup("kubernetes.default.svc.cluster.local").toContain("10.152.183.1\n");
  await lookup("www.example.com").toContain(upstreamAnswer);
});

test("local-storage keeps what a Pod wrote for its successor", async () => {
  const { founder } = sharedCluster();
  await reports("local-storage", "enabled at /var/snap/k8s/common/rawfile-storage");
  const set = ledgerSet();
  await founder.writeFile("/root/ledger.json", JSON.stringify({ ...set, spec: { ...set.spec, replicas: 1 } }));
  await kubectl(founder, "apply", "--validate=false", "-f", "/root/ledger.json");
  const names = () => inPod("ledger-0", "cat", "/data/names");
  await expect.poll(names, within).toBe("ledger-0\n");
  await kubectl(founder, "delete", "pod", "ledger-0");
  await expect.poll(names, within).toBe("ledger-0\nledger-0\n");
});

test("load-balancer gives a Service an address that another machine reaches", async () => {
  const { founder, client } = sharedCluster();
  await reports("load-balancer", "enabled, L2 mode");
  await apply(founder, webServer);
  await reads(client, "http://web.test", await addressOf("service"), `web.test: ${client.address}`);
});

test("ingress routes HTTP and HTTPS by host name", async () => {
  const { founder, client } = sharedCluster();
  await reports("ingress", /^enabled at 10\.77\.0\.20\d, 0 hosts$/);
  await apply(founder, [...webServer, ...routes.filter(({ kind }) => kind === "Ingress")]);
  const address = await addressOf("ingress");
  for (const scheme of ["http", "https"]) {
    await reads(client, `${scheme}://ingress.test`, address, `ingress.test: ${client.address}`);
  }
});

test("gateway serves an HTTPRoute", async () => {
  const { founder, client } = sharedCluster();
  await reports("gateway", "enabled");
  await apply(founder, [...webServer, ...routes.filter(({ kind }) => kind !== "Ingress")]);
  const address = await addressOf("gateway", ".status.addresses[0].value");
  await reads(client, "http://gateway.test", address, `gateway.test: ${client.address}`);
});

test("metrics-server responds to kubectl top for both nodes", async () => {
  await reports("metrics-server", "enabled");
  const top = async () => (await k8s(sharedCluster().founder, ["kubectl", "top", "node"])).stdout;
  await expect.poll(async () => (await top()).match(/^\w+(?= +\d+m +\d+% +\d+Mi )/gm), within).toEqual(["n1", "w1"]);
});
