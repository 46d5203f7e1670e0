import { execFile } from "node:child_process";
import { readFile } from "node:fs/promises";
import { hostname } from "node:os";
import { setTimeout as sleep } from "node:timers/promises";
import { promisify } from "node:util";
import { createKubeClient } from "@k8sd/k8sd/core/kube/kube-client.ts";
import { namespaces, networkPolicies, nodes, pods } from "@k8sd/k8sd/core/kube/resources.ts";
import { poll } from "@k8sd/lib/wait.ts";
import { median } from "./result.ts";

/**
 * Runs in a control plane. It creates 100 Nodes without machines, 5,000 Pods on them, 20 real Pods and 500 policies. While five Pods a
 * second come and go, it measures k8sd, and prints the figures as JSON.
 */
const spaces = 50;
const options = { signal: new AbortController().signal, deadlineMs: 120_000 };
const run = async (program: string, ...args: string[]) => (await promisify(execFile)(program, args)).stdout;
using kube = createKubeClient(await readFile("/etc/kubernetes/admin.conf", "utf8"));

const spaceOf = (at: number): string => `team-${at % spaces}`;
const appOf = (at: number) => ({ app: `a${Math.floor(at / spaces) % 10}` });

async function times(count: number, work: (at: number) => Promise<unknown>): Promise<void> {
  let next = 0;
  const worker = async (): Promise<void> => {
    while (next < count) await work(next++);
  };
  await Promise.all(Array.from({ length: 16 }, worker));
}

function createPod(at: number, name: string, nodeName: string) {
  const env = Array.from({ length: 12 }, (_, each) => ({ name: `V${each}`, value: "x".repeat(60) }));
  const container = { name: "c", image: "absent", imagePullPolicy: "Never" as const, env };
  const spec = { nodeName, tolerations: [{ operator: "Exists" as const }], containers: [container] };
  return kube.create(pods, { metadata: { namespace: spaceOf(at), name, labels: appOf(at) }, spec }, options);
}

async function createRemotePod(at: number): Promise<void> {
  await createPod(at, `p${at}`, `absent-${at % 100}`);
  const ip = `10.1.${100 + Math.floor(at / 250)}.${2 + (at % 250)}`;
  const status = { phase: "Running", podIP: ip, podIPs: [{ ip }] };
  await kube.patch(pods, { namespace: spaceOf(at), name: `p${at}`, subresource: "status" }, { status }, options);
}

function createPolicy(at: number, name: string, from: readonly object[]) {
  const spec = { podSelector: { matchLabels: appOf(at) }, ingress: [{ from, ports: [{ port: 80 }] }] };
  return kube.create(networkPolicies, { metadata: { namespace: spaceOf(at), name }, spec }, options);
}

/** @returns milliseconds from the request until the kernel has the policy's chain */
async function timePolicy(at: number): Promise<number> {
  const began = performance.now();
  await createPolicy(at, "new", [{ podSelector: {} }]);
  const probe = () => run("nft", "--check", `add rule inet k8sd-policies ingress/${spaceOf(at)}/new accept`);
  await poll(probe, { ...options, what: "see the policy", intervalMs: 10 });
  return performance.now() - began;
}

await times(spaces, (at) =>
  kube.create(namespaces, { metadata: { name: spaceOf(at), labels: { kind: "team" } } }, options),
);
await times(100, (at) =>
  kube.create(nodes, { metadata: { name: `absent-${at}` }, spec: { unschedulable: true } }, options),
);
// A Pod needs its namespace's ServiceAccount. Without an image it still gets an address.
await times(spaces, (at) =>
  poll(
    (signal) =>
      kube.raw(`/api/v1/namespaces/${spaceOf(at)}/serviceaccounts/default`, { signal }).catch(() => undefined),
    {
      ...options,
      what: "see the ServiceAccount",
    },
  ),
);
await times(20, (at) => createPod(at, "local", hostname()));
await times(5_000, createRemotePod);
await times(500, (at) => {
  const peer = {
    namespaceSelector: { matchLabels: { kind: "team" } },
    podSelector: { matchLabels: { app: `a${(at + 1) % 10}` } },
  };
  return createPolicy(at, `n${at}`, [peer]);
});

let isChurning = true;
const churn = (async () => {
  const began = performance.now();
  for (let at = 0; isChurning; at++) {
    await createRemotePod(5_000 + at);
    await kube.delete(pods, { namespace: spaceOf(at), name: `p${at}` }, { ...options, graceSeconds: 0 });
    await sleep(Math.max(0, began + 200 * (at + 1) - performance.now()));
  }
})();

const pid = (await run("systemctl", "show", "--property=MainPID", "--value", "k8sd")).trim();
/** In hundredths of a second. */
async function processorTime() {
  const fields = (await readFile(`/proc/${pid}/stat`, "utf8")).replace(/.*\) /, "").split(" ");
  const [user = 0, system = 0, childUser = 0, childSystem = 0] = fields.slice(11, 15).map(Number);
  return { own: user + system, children: childUser + childSystem };
}

const seconds = 60;
await sleep(20_000);
const before = await processorTime();
await sleep(seconds * 1_000);
const after = await processorTime();
const memory = Number(/^RssAnon:\s+(\d+)/m.exec(await readFile(`/proc/${pid}/status`, "utf8"))?.[1]) / 1024;
const effects: number[] = [];
for (let at = 0; at < 5; at++) effects.push(await timePolicy(at));
const cidrs = Array.from({ length: 25_000 }, (_, at) => ({ ipBlock: { cidr: `11.${at >> 8}.${at & 255}.0/24` } }));
await createPolicy(5, "oversized", cidrs);
const beside = await timePolicy(6);
isChurning = false;
await churn;
const [own, children] = [(after.own - before.own) / seconds, (after.children - before.children) / seconds];
console.log(JSON.stringify({ own, children, memory, effect: median(effects), beside }));
