import { setTimeout as sleep } from "node:timers/promises";
import { afterAll, beforeAll, describe, expect, test } from "vitest";
import { becomesReady, bootstrap, k8s, kubectl, statusText } from "../../expect-node.ts";
import { hostsUnavailable } from "../../hosts/available.ts";
import type { Host } from "../../hosts/types.ts";
import { createNode, waitForDaemon } from "../../node.ts";
import { stagedForTests } from "../../stage.ts";
import { startPod } from "../membership/join/pods.ts";
import { argumentsOf, changedSince, processes } from "./services.ts";

const reason = hostsUnavailable();
if (reason !== undefined) console.log(`skipped: ${reason}`);

/** Longer than the interval at which k8sd checks the files of its services. */
const fileCheckMs = 25_000;
const changesWithin = { timeout: 60_000, interval: 500 };

describe.skipIf(reason !== undefined)("a configuration change on a node with Kubernetes", () => {
  let host: Host;
  beforeAll(async () => {
    host = await createNode({ staged: await stagedForTests(), name: "n1" });
    await bootstrap(host);
    await becomesReady(host);
    await startPod(host, "web", "n1");
  });
  afterAll(() => host?.[Symbol.asyncDispose]());

  const set = async (...options: string[]) => {
    const result = await k8s(host, ["set", ...options]);
    expect(result.exitCode, result.stderr).toBe(0);
  };
  const containers = () =>
    kubectl(host, "get", "pods", "-A", "-o", "jsonpath={.items[*].status.containerStatuses[*].containerID}");
  const notes = () => statusText(host);

  test("does not happen when only k8sd restarts: all services continue", async () => {
    const before = await processes(host);
    await host.run("systemctl", "restart", "k8sd");
    await waitForDaemon(host);
    await sleep(fileCheckMs);
    expect(await changedSince(host, before)).toEqual([]);
  });

  test("restarts only the affected service, and no Pod", async () => {
    const [before, pods] = [await processes(host), await containers()];
    await set("dns.cluster-domain=integration.local");
    await expect.poll(() => changedSince(host, before), changesWithin).toEqual(["kubelet"]);
    expect(await argumentsOf(host, "kubelet")).toContain('--cluster-domain="integration.local"');
    await becomesReady(host);
    await set("cloud-provider=external");
    await expect.poll(() => argumentsOf(host, "kubelet"), changesWithin).toContain('--cloud-provider="external"');
    await set("cloud-provider=");
    await expect.poll(() => argumentsOf(host, "kubelet"), changesWithin).not.toContain("--cloud-provider");
    await becomesReady(host);
    expect(await containers()).toBe(pods);
  });

  test("of the cluster domain adds a name to kube-apiserver's certificate", async () => {
    await set("dns.cluster-domain=second.local");
    const ask = ["--connect-to", "::127.0.0.1:6443", "https://kubernetes.default.svc.second.local/version"];
    const trusted = async () =>
      (await host.tryRun(["curl", "-sS", "--cacert", "/etc/kubernetes/pki/ca.crt", ...ask])).exitCode;
    await expect.poll(trusted, { timeout: 90_000, interval: 1_000 }).toBe(0);
  });

  test("of kubelet's flags updates a registered Node and changes the CPU policy", async () => {
    const before = await processes(host);
    await set(
      "annotations=k8sd/v1alpha/args/kubelet=--node-labels=rack=r1,disk=ssd --cpu-manager-policy=static --kube-reserved=cpu=100m",
    );
    await expect.poll(() => changedSince(host, before), changesWithin).toEqual(["kubelet"]);
    const found = async () => (await kubectl(host, "get", "nodes", "-l", "rack=r1,disk=ssd", "-o", "name")).trim();
    await expect.poll(found, changesWithin).toBe("node/n1");
    await becomesReady(host);
    // The Node stays Ready while kubelet starts.
    await expect.poll(() => host.readFile("/var/lib/kubelet/cpu_manager_state"), changesWithin).toContain('"static"');
    await set("annotations=k8sd/v1alpha/args/kubelet=-");
    await expect.poll(found, changesWithin).toBe("");
    await becomesReady(host);
  });

  test("that prevents the start of kube-apiserver is undone and reported, until the next change succeeds", async () => {
    const before = await argumentsOf(host, "kube-apiserver");
    const key = "annotations=k8sd/v1alpha/args/kube-apiserver";
    await set(`${key}=--no-such-flag=1`);
    await expect.poll(notes, { timeout: 120_000, interval: 1_000 }).toContain("no-such-flag");
    await becomesReady(host);
    expect(await argumentsOf(host, "kube-apiserver")).toBe(before);
    await set(`${key}=--max-requests-inflight=401`);
    await expect
      .poll(() => argumentsOf(host, "kube-apiserver"), changesWithin)
      .toContain('--max-requests-inflight="401"');
    await becomesReady(host);
    await expect.poll(notes, changesWithin).not.toContain("no-such-flag");
  });

  test("in an argument file takes effect, is kept and is reported", async () => {
    const path = "/var/snap/k8s/common/args/kube-scheduler";
    const before = await processes(host);
    await host.writeFile(path, `${(await argumentsOf(host, "kube-scheduler")).replace("15s", "16s")}--v=3\n`, 0o600);
    await expect.poll(() => changedSince(host, before), changesWithin).toEqual(["kube-scheduler"]);
    await expect.poll(notes, changesWithin).toContain("--leader-elect-renew-deadline of kube-scheduler");
    const after = await processes(host);
    await host.run("systemctl", "restart", "k8sd");
    await waitForDaemon(host);
    await sleep(fileCheckMs);
    expect(await changedSince(host, after)).toEqual([]);
    expect(await argumentsOf(host, "kube-scheduler")).toMatch(/deadline="16s".*--v=3/s);
  });

  test("in an argument file can be corrected immediately", async () => {
    const path = "/var/snap/k8s/common/args/kube-apiserver";
    const before = await processes(host);
    const text = await argumentsOf(host, "kube-apiserver");
    await host.writeFile(path, `${text}--service-node-port-rang=30000-30999\n`, 0o600);
    await expect.poll(() => changedSince(host, before), changesWithin).toContain("kube-apiserver");
    await host.writeFile(path, `${text}--service-node-port-range='30000-30999'\n`, 0o600);
    const ports = async () => (await host.tryRun(["pgrep", "-af", "service-node-port-range=30000-30999"])).exitCode;
    await expect.poll(ports, { timeout: 240_000, interval: 1_000 }).toBe(0);
    await becomesReady(host, "120s");
    expect(await argumentsOf(host, "kube-apiserver")).toContain("port-range='30000-30999'");
  });
});
