import { setTimeout as sleep } from "node:timers/promises";
import { afterAll, beforeAll, describe, expect, test } from "vitest";
import { stringify } from "yaml";
import { becomesReady, bootstrap, k8s, kubectl } from "../../expect-node.ts";
import { hostsUnavailable } from "../../hosts/available.ts";
import type { Host } from "../../hosts/types.ts";
import { callDaemon, createNode, waitForDaemon } from "../../node.ts";
import { stagedForTests } from "../../stage.ts";
import {
  externalEtcdConfig,
  externalUrls,
  renewExternalCertificates,
  startExternalEtcd,
} from "../datastore/external-etcd/etcd-server.ts";
import { fieldOf, startPod } from "../membership/join/pods.ts";
import { argumentsOf, changedSince, commandLine, processes } from "./services.ts";

const reason = hostsUnavailable();
if (reason !== undefined) console.log(`skipped: ${reason}`);

const taint = "node-role.kubernetes.io/control-plane:NoSchedule";
const path = "/1.0/k8sd/cluster/config";
const pki = "/etc/kubernetes/pki/etcd";
const within = { timeout: 90_000, interval: 500 };
/** Longer than the interval at which k8sd checks the files of its services. */
const fileCheckMs = 25_000;

/** A Pod network that k8sd does not manage. kube-proxy handles its Services. */
const customNetwork = {
  cniVersion: "1.0.0",
  name: "custom",
  plugins: [
    {
      type: "bridge",
      bridge: "custom0",
      isGateway: true,
      ipMasq: true,
      ipam: { type: "host-local", ranges: [[{ subnet: "10.1.0.0/24" }]], routes: [{ dst: "0.0.0.0/0" }] },
    },
  ],
};

describe.skipIf(reason !== undefined)("a node with its own network and an external etcd", () => {
  let host: Host;
  let service: string;
  beforeAll(async () => {
    host = await createNode({ staged: await stagedForTests(), name: "n1" });
    const config = {
      "cluster-config": { network: { enabled: false, "kube-proxy-enabled": true } },
      "control-plane-taints": [taint],
      ...externalEtcdConfig(await startExternalEtcd(host)),
    };
    await bootstrap(host, stringify(config));
    await host.writeFile("/etc/cni/net.d/10-custom.conflist", JSON.stringify(customNetwork));
    await becomesReady(host);
    await kubectl(host, "wait", "--for=create", "serviceaccount/default", "--timeout=60s");
    await startPod(host, "web", "n1");
    await kubectl(host, "expose", "pod", "web", "--port=80");
    service = await fieldOf(host, "service", "web", ".spec.clusterIP");
  });
  afterAll(() => host?.[Symbol.asyncDispose]());

  const set = async (...options: string[]) => {
    const result = await k8s(host, ["set", ...options]);
    expect(result.exitCode, result.stderr).toBe(0);
  };
  const containers = () =>
    kubectl(host, "get", "pods", "-A", "-o", "jsonpath={.items[*].status.containerStatuses[*].containerID}");
  const answer = async () =>
    (await host.tryRun(["curl", "-s", "--max-time", "2", `http://${service}/cgi-bin/hostname`])).stdout.trim();
  const rules = async () =>
    (await host.run("iptables-save")).stdout.split("\n").filter((line) => /KUBE-SVC/.test(line));
  /** Creates an object, which kube-apiserver has to write to the datastore. */
  const kubectlWorks = () =>
    expect
      .poll(async () => (await host.tryRun(["k8s", "kubectl", "create", "configmap", "written"])).exitCode, within)
      .toBe(0);
  const configuration = async () => (await callDaemon(host, "GET", path)).metadata;

  const expected = {
    "kube-apiserver": `--etcd-servers=${externalUrls.join(",")}`,
    "kube-controller-manager": "--cloud-provider=external",
    "kube-scheduler": "--v=3",
    kubelet: "--cloud-provider=external",
  };
  const services = Object.keys(expected);
  const flags = async () => {
    const lines = await Promise.all(services.map((name) => commandLine(host, name)));
    return lines.map((line, index) => line.find((flag) => flag === Object.values(expected)[index]));
  };
  const holds = async () => {
    await expect.poll(flags, within).toEqual(Object.values(expected));
    await becomesReady(host, "180s");
    expect(await configuration()).toMatchObject({
      datastore: { type: "external", servers: externalUrls },
      status: { "cloud-provider": "external" },
    });
    expect(await callDaemon(host, "GET", "/1.0/k8sd/node")).toMatchObject({ metadata: { taints: [taint] } });
    expect(await fieldOf(host, "node", "n1", ".spec.taints[*].key")).toBe(taint.split(":")[0]);
    await expect.poll(answer, within).toBe("web");
  };

  test("removes the rules of kube-proxy when it is disabled, restores them, and keeps Pods running", async () => {
    await expect.poll(answer, within).toBe("web");
    const [before, pods] = [await processes(host), await containers()];
    await set("network.kube-proxy-enabled=false");
    await expect.poll(() => changedSince(host, before), within).toEqual(["kube-proxy"]);
    await expect.poll(rules, within).toEqual([]);
    expect(await answer()).toBe("");
    const pod = await fieldOf(host, "pod", "web", ".status.podIP");
    expect((await host.run("curl", "-s", "--max-time", "5", `http://${pod}/cgi-bin/hostname`)).stdout.trim()).toBe(
      "web",
    );
    await host.run("systemctl", "restart", "k8sd");
    await waitForDaemon(host);
    await sleep(fileCheckMs);
    expect(await changedSince(host, before)).toEqual(["kube-proxy"]);
    expect(Object.keys(await processes(host))).not.toContain("kube-proxy");
    await set("network.kube-proxy-enabled=true");
    await expect.poll(answer, within).toBe("web");
    expect(await rules()).not.toEqual([]);
    expect(await changedSince(host, before)).toEqual(["kube-proxy"]);
    expect(await containers()).toBe(pods);
  });

  test("rejects changes of immutable settings, and changes nothing", async () => {
    const [before, known] = [await processes(host), await configuration()];
    await set("dns.service-ip=10.152.183.10", "dns.enabled=true");
    const decided = await configuration();
    const refused: readonly (readonly [object, RegExp])[] = [
      [{ config: { "control-plane-taints": [] } }, /unknown field .*control-plane-taints/],
      [
        { config: { dns: { "service-ip": "10.152.183.11" }, "cloud-provider": "external" } },
        /prevented update of kubelet/,
      ],
      [{ datastore: { type: "etcd" } }, /type must be \\?"external\\?" but is \\?"etcd/],
      [{ datastore: { servers: ["https://127.0.0.1:12399"] } }, /prevented update of datastore servers/],
      [{ datastore: { servers: [] } }, /prevented update of datastore servers/],
    ];
    for (const [body, text] of refused) expect((await callDaemon(host, "PUT", path, body)).error).toMatch(text);
    expect(await configuration()).toEqual(decided);
    expect(known).not.toEqual(decided);
    await expect.poll(() => changedSince(host, before), within).toEqual(["kubelet"]);
  });

  test("applies cloud provider, datastore servers and edited arguments, and keeps them when k8sd restarts", async () => {
    const before = await processes(host);
    await set("cloud-provider=external");
    const { error } = await callDaemon(host, "PUT", path, { datastore: { type: "external", servers: externalUrls } });
    expect(error).toBe("");
    const file = "/var/snap/k8s/common/args/kube-scheduler";
    await host.writeFile(file, `${await argumentsOf(host, "kube-scheduler")}--v=3\n`, 0o600);

    await holds();
    expect(await changedSince(host, before)).toEqual(services);

    // An update that k8sd resumes would restart its service again.
    const operations = async () => JSON.stringify((await callDaemon(host, "GET", "/1.0/k8sd/operations")).metadata);
    await expect.poll(operations, within).not.toContain('"state":"running"');
    const settled = await processes(host);
    await host.run("systemctl", "restart", "k8sd");
    await waitForDaemon(host);
    await sleep(fileCheckMs);
    await holds();
    expect(await changedSince(host, settled)).toEqual([]);
  });

  test("takes new certificates for the datastore after the old ones became invalid", async () => {
    const before = await host.readFile(`${pki}/client.crt`);
    const { ca, cert, key } = await renewExternalCertificates(host);
    await host.run("systemctl", "restart", "external-etcd");
    const datastore = { "ca-crt": ca, "client-crt": cert, "client-key": key };
    expect((await callDaemon(host, "PUT", path, { datastore })).error).toBe("");
    await expect.poll(() => host.readFile(`${pki}/client.crt`), within).toBe(cert);
    expect(cert).not.toBe(before);
    expect((await host.run("stat", "-c", "%a", `${pki}/client.key`)).stdout.trim()).toBe("600");
    await kubectlWorks();
    await holds();
    expect(await configuration()).toMatchObject({ datastore });
  });

  test("keeps all settings after a reboot", async () => {
    await host.powerOff();
    await host.boot();
    await waitForDaemon(host);
    await holds();
  });
});
