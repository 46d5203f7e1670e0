import { afterAll, beforeAll, describe, expect, test } from "vitest";
import { becomesReady, bootstrap, k8s, kubectl, statusText } from "../../expect-node.ts";
import { hostsUnavailable } from "../../hosts/available.ts";
import type { Network } from "../../hosts/network.ts";
import type { Host } from "../../hosts/types.ts";
import { createNode, createNodeNetwork } from "../../node.ts";
import { stagedForTests } from "../../stage.ts";
import { joins, joinToken } from "../membership/join/nodes.ts";
import { startPod } from "../membership/join/pods.ts";
import { argumentsOf, changedSince, processes } from "./services.ts";

const reason = hostsUnavailable();
if (reason !== undefined) console.log(`skipped: ${reason}`);

const names = ["c1", "c2", "c3", "w1", "w2"] as const;
const config = "datastore-type: etcd\ncluster-config:\n  network:\n    enabled: true\n";
const within = { timeout: 120_000, interval: 300 };

describe.skipIf(reason !== undefined)("a configuration change with three control planes and two workers", () => {
  let network: Network;
  let hosts: readonly Host[] = [];
  const at = (name: (typeof names)[number]): Host => {
    const host = hosts[names.indexOf(name)];
    if (host === undefined) throw new Error("the host does not exist");
    return host;
  };
  const each = <T>(read: (host: Host, index: number) => Promise<T>): Promise<readonly T[]> =>
    Promise.all(hosts.map(read));

  beforeAll(async () => {
    const staged = await stagedForTests();
    network = await createNodeNetwork(staged);
    hosts = await Promise.all(names.map((name) => createNode({ staged, network, name })));
    await bootstrap(at("c1"), config);
    await becomesReady(at("c1"));
    await joins(at("c2"), "c2", await joinToken(at("c1"), "c2"));
    await joins(at("c3"), "c3", await joinToken(at("c1"), "c3"));
    const token = await joinToken(at("c1"), "--worker", "--uses", "2");
    await Promise.all([joins(at("w1"), "w1", token), joins(at("w2"), "w2", token)]);
    await kubectl(at("c1"), "wait", "node", ...names, "--for=condition=Ready", "--timeout=180s");
    await startPod(at("c1"), "web", "w1");
  });
  afterAll(async () => {
    await Promise.all(hosts.map((host) => host[Symbol.asyncDispose]()));
    await network?.[Symbol.asyncDispose]();
  });

  const set = async (...options: string[]) => {
    const result = await k8s(at("c2"), ["set", ...options]);
    expect(result.exitCode, result.stderr).toBe(0);
  };
  const containers = () =>
    kubectl(at("c1"), "get", "pods", "-A", "-o", "jsonpath={.items[*].status.containerStatuses[*].containerID}");

  test("restarts each kubelet once, while Pods continue and workers reach an API server", async () => {
    const [before, pods] = [await each(processes), await containers()];
    const asks = "curl -sk -o /dev/null -w '%{http_code}\\n' --max-time 3 https://127.0.0.1:6443/version";
    // Only an API server answers with 401 to a request without a certificate.
    await at("w1").run("systemd-run", "--unit=asks", "sh", "-c", `while sleep 0.1; do ${asks}; done >/var/tmp/asked`);
    const begun = performance.now();
    await set("dns.cluster-domain=integration.local");
    const isSet = async (host: Host) =>
      (await argumentsOf(host, "kubelet")).includes('--cluster-domain="integration.local"');
    await expect.poll(() => each(isSet), within).toEqual(names.map(() => true));
    console.log(`every kubelet's arguments: ${((performance.now() - begun) / 1000).toFixed(1)} s`);
    const changed = () => each((host, index) => changedSince(host, before[index] ?? {}));
    await expect.poll(changed, within).toEqual(names.map(() => ["kubelet"]));
    const restarted = await each(processes);
    await kubectl(at("c1"), "wait", "node", ...names, "--for=condition=Ready", "--timeout=60s");
    // Longer than the interval at which k8sd checks the files of its services.
    await new Promise((resolve) => setTimeout(resolve, 25_000));
    expect(await each((host, index) => changedSince(host, restarted[index] ?? {}))).toEqual(names.map(() => []));
    expect(await containers()).toBe(pods);
    await at("w1").run("systemctl", "stop", "asks");
    const codes = (await at("w1").readFile("/var/tmp/asked")).trim().split("\n");
    expect(codes.length).toBeGreaterThan(20);
    expect([...new Set(codes)]).toEqual(["401"]);
  });

  test("with an invalid flag interrupts the API server of only one control plane, until the flag is corrected", async () => {
    const before = await each(processes);
    const key = "annotations=k8sd/v1alpha/args/kube-apiserver";
    await set(`${key}=--no-such-flag=1`);
    const controlPlanes = [at("c1"), at("c2"), at("c3")];
    const notes = () => Promise.all(controlPlanes.map(statusText));
    await expect
      .poll(notes, { timeout: 240_000, interval: 1_000 })
      .toEqual(controlPlanes.map(() => expect.stringContaining("no-such-flag")));
    await Promise.all(controlPlanes.map((host) => becomesReady(host)));
    const changed = await each((host, index) => changedSince(host, before[index] ?? {}));
    // A leading controller may lose its lease there and restart.
    expect(changed.filter((services) => services.length > 0)).toEqual([expect.arrayContaining(["kube-apiserver"])]);
    await set(`${key}=--max-requests-inflight=401`);
    const isSet = async (host: Host) =>
      (await argumentsOf(host, "kube-apiserver")).includes('--max-requests-inflight="401"');
    await expect
      .poll(() => Promise.all(controlPlanes.map(isSet)), { timeout: 240_000, interval: 1_000 })
      .toEqual([true, true, true]);
    await Promise.all(controlPlanes.map((host) => becomesReady(host)));
    expect((await notes()).join()).not.toContain("no-such-flag");
  });
});
