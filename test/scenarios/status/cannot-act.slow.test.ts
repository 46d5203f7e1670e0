import { afterAll, beforeAll, describe, expect, test } from "vitest";
import { becomesReady, bootstrap, k8s, kubectl, statusText } from "../../expect-node.ts";
import { hostsUnavailable } from "../../hosts/available.ts";
import type { Network } from "../../hosts/network.ts";
import type { Host } from "../../hosts/types.ts";
import { createNode, createNodeNetwork } from "../../node.ts";
import { stagedForTests } from "../../stage.ts";
import { joins, joinToken } from "../membership/join/nodes.ts";
import { datastoreText, followAdvice, onlyReason } from "./read-status.ts";

const reason = hostsUnavailable();
if (reason !== undefined) console.log(`skipped: ${reason}`);

const network = "cluster-config: { network: { enabled: true } }";
const soon = { timeout: 120_000, interval: 2_000 };

describe.skipIf(reason !== undefined)("the status of a cluster that responds but cannot write or act", () => {
  let lan: Network | undefined;
  let host: Host;
  let worker: Host;

  beforeAll(async () => {
    const staged = await stagedForTests();
    lan = await createNodeNetwork(staged);
    [host, worker] = await Promise.all([createNode({ staged, network: lan }), createNode({ staged, network: lan })]);
    await bootstrap(host, `extra-node-kube-scheduler-args: { --leader-elect: "true" }\n${network}`);
    await becomesReady(host);
    await joins(worker, "w1", await joinToken(host, "w1", "--worker"));
    await becomesReady(worker);
  });
  afterAll(async () => {
    for (const each of [host, worker, lan]) await each?.[Symbol.asyncDispose]();
  });

  test("names a scheduler that hangs, and its command repairs it", async () => {
    await host.run("systemctl", "kill", "--signal=STOP", "k8s-kube-scheduler");
    await followAdvice(host, await onlyReason(host, /^LeasesRenewed: kube-scheduler has not renewed its lease[^;]*$/));
    await becomesReady(host);
  });

  test("names a controller manager that hangs, although it has no lease", async () => {
    expect(await kubectl(host, "get", "leases", "-n", "kube-system")).not.toContain("kube-controller-manager");
    await host.run("systemctl", "kill", "--signal=STOP", "k8s-kube-controller-manager");
    await followAdvice(host, await onlyReason(host, /^LeasesRenewed: kube-controller-manager does not respond[^;]*$/));
    await becomesReady(host);
  });

  test("does not last until the lease of an ended leader expires", async () => {
    const lease = ["-n", "kube-system", "lease/kube-scheduler"];
    const holder = () => kubectl(host, "get", ...lease, "-o", "jsonpath={.spec.holderIdentity}");
    await host.run("systemctl", "kill", "--signal=STOP", "k8s-kube-scheduler");
    await kubectl(host, "patch", ...lease, "-p", '{"spec":{"leaseDurationSeconds":3600}}');
    const ended = await holder();
    await host.run("sh", "-c", "systemctl kill --signal=KILL k8s-kube-scheduler; sleep 3; systemctl restart k8sd");
    await expect.poll(async () => ["", ended].includes(await holder()), soon).toBe(false);
  });

  test("notes a component that runs for a while between its crashes", async () => {
    await worker.run("sh", "-c", "for i in 1 2 3; do systemctl kill --signal=KILL k8s-kube-proxy; sleep 6; done");
    await expect
      .poll(() => statusText(worker), soon)
      .toMatch(/^cluster status: +ready\n.*ServicesStable: kube-proxy is running, but crashed 3 times/s);
  });

  test("warns of a nearly full quota, names a full one, and its command raises it", async () => {
    const args = "/var/snap/k8s/common/args/k8s-datastore";
    await host.run("sh", "-c", `echo --quota-backend-bytes=16777216 >> ${args}; systemctl restart k8s-k8s-datastore`);
    await host.run("sh", "-c", "head -c 700000 /dev/urandom | base64 -w0 > /root/blob");
    await becomesReady(host);
    let count = 0;
    const add = () => k8s(host, ["kubectl", "create", "configmap", `big${count++}`, "--from-file=/root/blob"]);
    while (count < 10) await add();
    while (count < 20 && !(await datastoreText(host)).includes("of its quota")) await add();
    await expect
      .poll(() => statusText(host), soon)
      .toMatch(/^cluster status: +ready\n.*DatastoreHasRoom: the datastore uses [89]\d % of its quota/s);

    while (count < 30 && (await add()).exitCode === 0);
    const full = /the datastore is full \(1\d\.\d MiB of 16\.0 MiB, mostly configmaps in default\)/;
    const message = await onlyReason(host, full);
    await expect.poll(() => datastoreText(host), soon).toMatch(new RegExp(`^state: +${full.source}`, "m"));
    await onlyReason(worker, /^LeasesRenewed: kubelet has not renewed .*'k8s status' on a control plane/);
    await followAdvice(host, message);
    for (const each of [host, worker]) await becomesReady(each);
    await kubectl(host, "create", "configmap", "after");
    await expect.poll(() => datastoreText(host), soon).toMatch(/^state: +healthy$/m);
  });

  test("reports a feature as the cluster's configuration has it, before the node has applied it", async () => {
    const dns = async () => /^dns: +(.*)$/m.exec(await statusText(host))?.[1];
    await host.run("k8s", "enable", "dns");
    expect(await dns()).not.toBe("disabled");
    await host.run("k8s", "disable", "dns");
    expect(await dns()).toBe("disabled");
  });
});
