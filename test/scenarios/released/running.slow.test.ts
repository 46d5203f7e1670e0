import { appendFile, readFile, writeFile } from "node:fs/promises";
import { join } from "node:path";
import { afterAll, beforeAll, describe, expect, test } from "vitest";
import { becomesReady, k8s, kubectl, statusText } from "../../expect-node.ts";
import { hostsUnavailable } from "../../hosts/available.ts";
import type { Network } from "../../hosts/network.ts";
import type { Host } from "../../hosts/types.ts";
import { until } from "../../hosts/until.ts";
import { callDaemon, createNodeNetwork, waitForDaemon } from "../../node.ts";
import { knownOf } from "../../released/known.ts";
import { stagedForTests } from "../../stage.ts";
import { argumentsOf, changedSince, processes } from "../configuration/services.ts";
import { startPod } from "../membership/join/pods.ts";
import { expectSameNode, openServices, startDaemon } from "./open.ts";

const reason = hostsUnavailable();
if (reason !== undefined) console.log(`skipped: ${reason}`);

const release = "41d8484";
const within = { timeout: 120_000, interval: 500 };
const containerdConfig = "/etc/containerd/config.toml";

/** Installs the network plugins and images for Pods, which the released files do not contain. */
const prepareForPods = `
  mkdir -p /opt/cni/bin
  cp /snap/k8s/current/bin/cni/* /opt/cni/bin
  for image in /var/snap/k8s/common/images/*.tar; do
    /snap/k8s/current/bin/ctr --address /run/containerd/containerd.sock --namespace k8s.io \\
      image import --label io.cri-containerd.image=managed "$image"
  done`;

/** Changes an argument, and a file that k8sd 0.1 did not track. */
async function editByHand({ root }: Host): Promise<void> {
  const args = join(root, "var/snap/k8s/common/args/kube-proxy");
  await writeFile(args, (await readFile(args, "utf8")).replace(/--profiling=.*/, "--profiling=true"));
  await appendFile(join(root, containerdConfig), "# kept by hand\n");
}

/** State of each update of a node's services. */
async function updates(host: Host): Promise<readonly string[]> {
  const { metadata } = await callDaemon(host, "GET", "/1.0/k8sd/operations");
  const { operations } = metadata as { operations: { kind: string; state: string }[] };
  return operations.filter(({ kind }) => kind === "update").map(({ state }) => state);
}

describe.skipIf(reason !== undefined)("an upgrade of the daemon in a running cluster of k8sd 0.1", () => {
  let network: Network;
  let n1: Host;
  let w1: Host;
  let services: readonly Readonly<Record<string, string>>[];
  let pods: string;

  const each = <T>(read: (host: Host, index: number) => Promise<T>) => Promise.all([n1, w1].map(read));
  const changed = () => each((host, index) => changedSince(host, services[index] ?? {}));
  const containers = () =>
    kubectl(n1, "get", "pods", "-A", "-o", "jsonpath={.items[*].status.containerStatuses[*].containerID}");

  beforeAll(async () => {
    const staged = await stagedForTests();
    network = await createNodeNetwork(staged);
    [n1, w1] = await Promise.all([
      openServices(release, "control-plane-sqlite", { name: "n1", staged, network }, editByHand),
      openServices(release, "worker", { name: "w1", staged, network }, editByHand),
    ]);
    await each((host) => host.run("sh", "-ec", prepareForPods));
    const isUp = async () => (await k8s(n1, ["kubectl", "get", "--raw=/readyz"])).exitCode === 0;
    await until(isUp, { what: "kube-apiserver", timeoutMs: 120_000, everyMs: 500 });
    await kubectl(n1, "wait", "node", "n1", "w1", "--for=condition=Ready", "--timeout=120s");
    await startPod(n1, "web-n1", "n1");
    await startPod(n1, "web-w1", "w1");
    [services, pods] = [await each(processes), await containers()];
    await each(startDaemon);
    await each((host) => becomesReady(host, "120s"));
  });
  afterAll(async () => {
    await Promise.all([n1, w1].map((host) => host?.[Symbol.asyncDispose]()));
    await network?.[Symbol.asyncDispose]();
  });

  test("restarts only the services with new files and flags, and no Pod", async () => {
    await expect.poll(() => each(updates), within).toEqual([["done"], ["done"]]);
    expect(await changed()).toEqual([
      ["containerd", "kube-apiserver", "kube-controller-manager", "kubelet", "kube-proxy"],
      ["containerd", "kubelet", "kube-proxy"],
    ]);
    expect(await argumentsOf(n1, "kube-controller-manager")).toContain(
      '--authentication-tolerate-lookup-failure="true"',
    );
    for (const host of [n1, w1]) {
      const args = await argumentsOf(host, "kubelet");
      expect(args).toContain('--cluster-dns="10.43.0.10"\n--cluster-domain="released.example"\n');
    }
    services = await each(processes);
    await each((host) => host.run("systemctl", "restart", "k8sd"));
    await each(waitForDaemon);
    // Longer than the interval at which k8sd checks the files of its services.
    await new Promise((resolve) => setTimeout(resolve, 25_000));
    expect(await changed()).toEqual([[], []]);
    expect(await containers()).toBe(pods);
  });

  test("keeps and reports manual changes", async () => {
    for (const host of [n1, w1]) {
      expect(await argumentsOf(host, "kube-proxy")).toContain("--profiling=true\n");
      expect(await host.readFile(containerdConfig)).toContain("# kept by hand\n");
      // k8sd reports them in its next pass after the update.
      await expect
        .poll(() => statusText(host), within)
        .toContain(`changed by hand and kept: ${containerdConfig}, --profiling of kube-proxy`);
    }
  });

  test("keeps members, tokens and configuration", async () => {
    await expectSameNode(n1, await knownOf(release, "control-plane-sqlite"));
    await expectSameNode(w1, await knownOf(release, "worker"));
  });

  test("applies a new configuration", async () => {
    expect(await k8s(n1, ["set", "dns.cluster-domain=next.example"])).toMatchObject({ exitCode: 0 });
    await expect.poll(() => each(updates), within).toEqual([n1, w1].map(() => ["done", "done"]));
    expect(await changed()).toEqual([["kubelet"], ["kubelet"]]);
    for (const host of [n1, w1])
      expect(await argumentsOf(host, "kubelet")).toContain('--cluster-domain="next.example"\n');
    await each((host) => becomesReady(host));
    expect(await containers()).toBe(pods);
  });
});
