import { afterAll, beforeAll, describe, expect, test } from "vitest";
import { webImage } from "../../../../packaging/upstream/images/names.ts";
import { expectAgreement } from "../../../expect-agreement.ts";
import { becomesReady, bootstrap, k8s, kubectl } from "../../../expect-node.ts";
import { copyOfKubeconfig, expectRejected, expectRemoved, type Identity, identityOf } from "../../../expect-removed.ts";
import { hostsUnavailable } from "../../../hosts/available.ts";
import type { Network } from "../../../hosts/network.ts";
import type { Host, HostSnapshot } from "../../../hosts/types.ts";
import { createNode, createNodeNetwork, waitForDaemon } from "../../../node.ts";
import { stagedForTests } from "../../../stage.ts";
import { joins, joinToken } from "../join/nodes.ts";
import { fieldOf } from "../join/pods.ts";

const reason = hostsUnavailable();
if (reason !== undefined) console.log(`skipped: ${reason}`);

/** Two Pods with a Secret. One of them must always run. */
const guarded = `
apiVersion: v1
kind: Secret
metadata: { name: web }
---
apiVersion: apps/v1
kind: Deployment
metadata: { name: web }
spec:
  replicas: 2
  selector: { matchLabels: { app: web } }
  template:
    metadata: { labels: { app: web } }
    spec:
      terminationGracePeriodSeconds: 1
      containers: [{ name: web, image: "${webImage}", imagePullPolicy: IfNotPresent }]
      volumes: [{ name: web, secret: { secretName: web } }]
---
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata: { name: web }
spec: { minAvailable: 1, selector: { matchLabels: { app: web } } }
`;

/** Nodes without a member: one from an interrupted removal, and one from a virtual kubelet. */
const unowned = `
apiVersion: v1
kind: Node
metadata: { name: left-over, labels: { k8sd.io/role: worker } }
---
apiVersion: v1
kind: Node
metadata: { name: virtual, labels: { type: virtual-kubelet } }
`;

describe.skipIf(reason !== undefined)("removal of a worker with Pods", () => {
  let network: Network;
  let founder: Host;
  let worker: Host;
  let before: HostSnapshot;
  let identity: Identity;
  const copy = "/root/copy.conf";
  const allowedForKubelets = [
    ["get", "services"],
    ["get", "node", "w1"],
    ["get", "--raw", "/healthz"],
  ];

  beforeAll(async () => {
    const staged = await stagedForTests();
    network = await createNodeNetwork(staged);
    [founder, worker] = await Promise.all([createNode({ staged, network }), createNode({ staged, network })]);
    before = await worker.snapshot();
    await bootstrap(founder);
    await becomesReady(founder);
    await joins(worker, "w1", await joinToken(founder, "w1", "--worker"));
    identity = await identityOf(worker, founder);
    await kubectl(founder, "wait", "node/w1", "--for=condition=Ready", "--timeout=120s");
    await founder.writeFile("/tmp/guarded.yaml", guarded);
    // Places both Pods on the worker.
    await kubectl(founder, "cordon", founder.name);
    await kubectl(founder, "apply", "-f", "/tmp/guarded.yaml");
    await kubectl(founder, "rollout", "status", "deployment/web", "--timeout=120s");
    await kubectl(founder, "uncordon", founder.name);
    await founder.writeFile("/tmp/w1.yaml", "{ apiVersion: v1, kind: Node, metadata: { name: w1 } }");
    await founder.writeFile(copy, await copyOfKubeconfig(worker, "kubelet.conf"), 0o600);
    for (const argv of allowedForKubelets)
      expect(await as(copy, ...argv), argv.join(" ")).toMatchObject({ exitCode: 0 });
  });
  afterAll(async () => {
    await worker?.[Symbol.asyncDispose]();
    await founder?.[Symbol.asyncDispose]();
    await network?.[Symbol.asyncDispose]();
  });

  /** Runs kubectl on the founder. `copy` is the kubeconfig of the worker's kubelet from before the removal. */
  const as = (kubeconfig: string, ...argv: string[]) =>
    founder.tryRun(["env", `KUBECONFIG=${kubeconfig}`, "k8s", "kubectl", ...argv], { timeoutMs: 60_000 });

  const placed = async (): Promise<string[]> =>
    (await kubectl(founder, "get", "pods", "-l", "app=web", "-o", "jsonpath={.items[*].spec.nodeName}")).split(" ");

  test("does not follow from 'kubectl delete node': the worker registers again and keeps its Pods", async () => {
    const pods = () => kubectl(founder, "get", "pods", "-l", "app=web", "-o", "name");
    const running = await pods();
    await kubectl(founder, "delete", "node", "w1");
    await kubectl(founder, "wait", "node/w1", "--for=create", "--timeout=60s");
    await expect.poll(() => fieldOf(founder, "node", "w1", ".spec.podCIDR"), { timeout: 60_000 }).toBe("10.1.1.0/24");
    const labels: unknown = JSON.parse(await fieldOf(founder, "node", "w1", ".metadata.labels"));
    expect(labels).toMatchObject({ "node-role.kubernetes.io/worker": "", "k8sd.io/role": "worker" });
    await becomesReady(worker);
    await kubectl(founder, "wait", "pods", "-l", "app=web", "--for=condition=Ready", "--timeout=60s");
    expect(await pods()).toBe(running);
  });

  test("respects the disruption budget and keeps the Pods reachable while draining, and cleans up the worker", async () => {
    expect(await placed()).toEqual(["w1", "w1"]);
    let fewest = Number.POSITIVE_INFINITY;
    let over = false;
    let unreachable = false;
    const watching = (async () => {
      while (!over) {
        const ready = await kubectl(founder, "get", "deployment", "web", "-o", "jsonpath={.status.availableReplicas}");
        fewest = Math.min(fewest, Number(ready || 0));
        const { stdout: route } = await founder.run("ip", "route", "show", "10.1.1.0/24");
        unreachable ||= route === "" && (await placed()).includes("w1");
      }
    })();
    const result = await k8s(founder, ["remove-node", "w1"]);
    over = true;
    await watching;
    expect(result.exitCode, result.stderr).toBe(0);
    expect(result.stderr).toContain("Drain the node");
    expect(fewest).toBeGreaterThanOrEqual(1);
    expect(unreachable).toBe(false);
    await kubectl(founder, "rollout", "status", "deployment/web", "--timeout=120s");
    expect(await placed()).toEqual([founder.name, founder.name]);
    await expectAgreement([founder]);
    await expectRemoved(worker, { before });
    await expectRejected(identity, worker, [founder]);
  });

  test("invalidates copies of its kubelet's certificate, also while k8sd is stopped, and no other certificates", async () => {
    const refusesAll = async (reason: RegExp) => {
      for (const argv of [...allowedForKubelets, ["create", "--validate=false", "-f", "/tmp/w1.yaml"]]) {
        const { exitCode, stderr } = await as(copy, ...argv);
        expect(exitCode, argv.join(" ")).not.toBe(0);
        expect(stderr, argv.join(" ")).toMatch(reason);
      }
    };
    const own = () => as("/etc/kubernetes/kubelet.conf", "get", "node", founder.name);
    await refusesAll(/Forbidden.*the certificate belongs to a node that is not a member of the cluster/s);
    expect(await own()).toMatchObject({ exitCode: 0 });
    await founder.run("systemctl", "stop", "k8sd");
    try {
      await founder.run("systemctl", "restart", "k8s-kube-apiserver");
      await expect.poll(async () => (await own()).exitCode, { timeout: 120_000 }).toBe(0);
      await refusesAll(/node-webhook.*connection refused/s);
    } finally {
      await founder.run("systemctl", "start", "k8sd");
      await waitForDaemon(founder);
    }
  });

  test("allows the worker to join again, and deletes leftover Nodes but not those of other programs", async () => {
    await founder.writeFile("/tmp/unowned.yaml", unowned);
    await kubectl(founder, "apply", "-f", "/tmp/unowned.yaml");
    await joins(worker, "w1", await joinToken(founder, "w1", "--worker"));
    await kubectl(founder, "wait", "node/w1", "--for=condition=Ready", "--timeout=120s");
    await kubectl(founder, "cordon", founder.name);
    await kubectl(founder, "rollout", "restart", "deployment/web");
    await kubectl(founder, "rollout", "status", "deployment/web", "--timeout=120s");
    await kubectl(founder, "uncordon", founder.name);
    await expect.poll(placed, { timeout: 30_000 }).toEqual(["w1", "w1"]);
    const nodes = async () => (await kubectl(founder, "get", "nodes", "-o", "name")).split(/\s+/).filter(Boolean);
    await expect.poll(nodes, { timeout: 90_000, interval: 1_000 }).not.toContain("node/left-over");
    expect(await nodes()).toContain("node/virtual");
    await kubectl(founder, "delete", "node", "virtual");
    await expectAgreement([founder, worker]);
  });

  test("does not wait for a disruption budget with --force", async () => {
    await kubectl(founder, "delete", "pdb", "web");
    await founder.writeFile("/tmp/never.yaml", guarded.replace("minAvailable: 1", "minAvailable: 2"));
    await kubectl(founder, "apply", "-f", "/tmp/never.yaml");
    const result = await k8s(founder, ["remove-node", "w1", "--force"]);
    expect(result.exitCode, result.stderr).toBe(0);
    await expectAgreement([founder]);
    await expectRemoved(worker, { before });
    await expectRejected(identity, worker, [founder]);
  });
});
