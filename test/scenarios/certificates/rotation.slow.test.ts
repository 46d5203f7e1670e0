import { setTimeout as sleep } from "node:timers/promises";
import { afterAll, beforeAll, describe, expect, test } from "vitest";
import { becomesReady, bootstrap, k8s, kubectl } from "../../expect-node.ts";
import { kill } from "../../faults/victim.ts";
import { hostsUnavailable } from "../../hosts/available.ts";
import type { Network } from "../../hosts/network.ts";
import type { Host } from "../../hosts/types.ts";
import { callDaemon, createNode, createNodeNetwork, waitForDaemon } from "../../node.ts";
import { stagedForTests } from "../../stage.ts";
import { etcdConfig, joins, joinToken } from "../membership/join/nodes.ts";
import { startPod } from "../membership/join/pods.ts";

const reason = hostsUnavailable();
if (reason !== undefined) console.log(`skipped: ${reason}`);

const copy = "/root/stolen";

describe.skipIf(reason !== undefined).each([
  { of: "one node", nodes: 1 },
  { of: "two control planes and a worker", nodes: 3 },
])("replacing the CAs of $of", ({ nodes }) => {
  let network: Network | undefined;
  let first: Host;
  let second: Host;
  /** The node of the Pods. */
  let last = "n1";
  let hosts: readonly Host[] = [];

  beforeAll(async () => {
    const staged = await stagedForTests();
    const lan = await createNodeNetwork(staged);
    network = lan;
    hosts = await Promise.all(Array.from({ length: nodes }, () => createNode({ staged, network: lan })));
    [first, second] = [hosts[0], hosts[1] ?? hosts[0]] as [Host, Host];
    await bootstrap(first, `${nodes > 1 ? etcdConfig : ""}cluster-config: {network: {enabled: true}}\n`);
    const [, , worker] = hosts;
    if (worker === undefined) {
      last = (await kubectl(first, "get", "nodes", "-o", "jsonpath={.items[0].metadata.name}")).trim();
    } else {
      await joins(second, "n2", await joinToken(first, "n2"));
      await joins(worker, "w1", await joinToken(first, "--worker"));
      last = "w1";
    }
    await becomesReady(first);
    await startPod(first, "talker", last, "sleep", "3600");
  });
  afterAll(async () => {
    for (const host of hosts) await host[Symbol.asyncDispose]();
    await network?.[Symbol.asyncDispose]();
  });

  const tokenOf = (pod: string): Promise<string> =>
    kubectl(first, "exec", pod, "--", "cat", "/var/run/secrets/kubernetes.io/serviceaccount/token");

  /** The answer of an API server to a Pod's token, from a client that knows one CA. */
  async function answerTo(token: string, ca: string): Promise<string> {
    const request = ["--silent", "--show-error", "--cacert", ca, "--header", `Authorization: Bearer ${token}`];
    const url = `https://${first.address}:6443/api/v1/namespaces/default/pods`;
    const { stdout, stderr } = await first.tryRun([
      "curl",
      ...request,
      "--write-out",
      "%{http_code}",
      "-o",
      "/dev/null",
      url,
    ]);
    return `${stdout}${stderr}`.trim();
  }

  /** kube-apiserver checks it at k8sd's API, whose certificate changes too. */
  async function apiToken(): Promise<string> {
    const user = { username: "ann", groups: ["system:masters"] };
    const { metadata } = await callDaemon(first, "POST", "/1.0/kubernetes/auth/tokens", user);
    return (metadata as { token: string }).token;
  }

  /** What a copy of a control plane's files opens. */
  async function opened(): Promise<readonly string[]> {
    const kubeconfigs = ["admin.conf", "controller.conf", "kubelet.conf"];
    const found: string[] = [];
    for (const name of kubeconfigs) {
      const { exitCode } = await first.tryRun(["k8s", "kubectl", "--kubeconfig", `${copy}/${name}`, "auth", "whoami"]);
      if (exitCode === 0) found.push(name);
    }
    const pair = ["--cert", `${copy}/pki/apiserver-etcd-client.crt`, "--key", `${copy}/pki/apiserver-etcd-client.key`];
    const ca = ["--cacert", "/etc/kubernetes/pki/etcd/ca.crt"];
    const etcdctl = ["/snap/k8s/current/bin/etcdctl", "--endpoints=https://127.0.0.1:2379", ...ca, ...pair];
    const etcd = await first.tryRun([...etcdctl, "get", "/registry/x"]);
    if (etcd.exitCode === 0) found.push("etcd");
    return found;
  }

  test("continues after k8sd is killed, keeps Pods running, and a copy of the old files opens nothing", async () => {
    await first.run("cp", "-a", "/etc/kubernetes", copy);
    expect(await opened()).toEqual(["admin.conf", "controller.conf", "kubelet.conf", "etcd"]);
    const oldToken = await tokenOf("talker");
    expect(await answerTo(oldToken, `${copy}/pki/ca.crt`)).toMatch(/^(200|403)$/);

    const oldApiToken = await apiToken();
    expect(await answerTo(oldApiToken, `${copy}/pki/ca.crt`)).toBe("200");

    const rotating = k8s(second, ["certs", "rotate", "--timeout", "14m"], { timeoutMs: 900_000 });
    for (let kills = 0; kills < 3; kills += 1) {
      await sleep(15_000);
      await kill(first, "k8sd");
      await waitForDaemon(first);
    }
    const { stdout, stderr, exitCode } = await rotating;
    expect(exitCode, stderr).toBe(0);
    expect(stdout, (await k8s(first, ["certs", "rotation"])).stdout).toContain("All nodes use the new key and CAs");

    // Both are valid. A client that knows only the old CA reaches the API server.
    expect(await opened()).toEqual(["admin.conf", "controller.conf", "kubelet.conf", "etcd"]);
    expect(await answerTo(oldToken, `${copy}/pki/ca.crt`)).toMatch(/^(200|403)$/);
    await expect.poll(() => tokenOf("talker"), { timeout: 240_000, interval: 2_000 }).not.toBe(oldToken);
    const early = await k8s(first, ["certs", "rotate", "--finish"]);
    expect([early.exitCode, early.stderr]).toEqual([1, expect.stringContaining("Pods may still use tokens")]);

    const finished = await k8s(first, ["certs", "rotate", "--finish", "--force"], { timeoutMs: 900_000 });
    expect([finished.exitCode, finished.stdout]).toEqual([0, expect.stringContaining("one of each CA")]);
    expect(await opened()).toEqual([]);
    expect(await answerTo(oldToken, `${copy}/pki/ca.crt`)).toBe("401");
    expect(await answerTo(await apiToken(), `${copy}/pki/ca.crt`)).toBe("200");
    // kube-apiserver may have its earlier answer in its cache.
    await expect
      .poll(() => answerTo(oldApiToken, `${copy}/pki/ca.crt`), { timeout: 150_000, interval: 2_000 })
      .toBe("401");
    expect(await answerTo(await tokenOf("talker"), `${copy}/pki/ca.crt`)).toMatch(/^(200|403)$/);

    await becomesReady(first);
    await kubectl(first, "wait", "nodes", "--all", "--for=condition=Ready", "--timeout=120s");
    expect(
      await kubectl(first, "get", "pod", "talker", "-o", "jsonpath={.status.containerStatuses[0].restartCount}"),
    ).toBe("0");
    await startPod(second, "later", last, "sleep", "3600");
    expect(await answerTo(await tokenOf("later"), "/etc/kubernetes/pki/ca.crt")).toMatch(/^(200|403)$/);
  });
});
