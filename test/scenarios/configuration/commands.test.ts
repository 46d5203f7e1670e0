import { afterAll, beforeAll, describe, expect, test } from "vitest";
import { becomesReady, k8s, kubectl } from "../../expect-node.ts";
import { hostsUnavailable } from "../../hosts/available.ts";
import type { Host } from "../../hosts/types.ts";
import { callDaemon, createNode, waitForDaemon } from "../../node.ts";
import { stagedForTests } from "../../stage.ts";
import { changedSince, commandLine, processes } from "./services.ts";

const reason = hostsUnavailable();
if (reason !== undefined) console.log(`skipped: ${reason}`);

const afterBootstrap = `network:
  enabled: true
  kube-proxy-enabled: false
  anti-spoofing: true
dns:
  enabled: true
  cluster-domain: cluster.local
  service-ip: 10.152.183.10
  upstream-nameservers:
  - /etc/resolv.conf
  kube-dns-label: false
ingress:
  enabled: false
  default-tls-secret: ""
  enable-proxy-protocol: false
  default-class: true
  compatibility: true
  https-redirect: true
  acme-email: ""
  acme-server: https://acme-v02.api.letsencrypt.org/directory
  acme-server-ca: ""
  trusted-proxies: []
  external-traffic-policy: Local
  node-selector: []
  extra-args: []
load-balancer:
  enabled: false
  node-addresses: true
  cidrs: []
  l2-mode: true
  l2-interfaces: []
  bgp-mode: false
  bgp-local-asn: 0
  bgp-peer-address: ""
  bgp-peer-asn: 0
  bgp-peer-port: 179
local-storage:
  enabled: true
  local-path: /var/snap/k8s/common/rawfile-storage
  reclaim-policy: Delete
  default: true
gateway:
  enabled: true
  all-listeners: true

`;

describe.skipIf(reason !== undefined)("the cluster's configuration", () => {
  let host: Host;
  beforeAll(async () => {
    host = await createNode({ staged: await stagedForTests() });
    expect(await k8s(host, ["bootstrap", "--address", host.address])).toMatchObject({ exitCode: 0 });
    await becomesReady(host);
  });
  afterAll(() => host?.[Symbol.asyncDispose]());

  const get = async (key: string) => (await k8s(host, ["get", key])).stdout;
  const configMap = async (): Promise<Record<string, string>> =>
    JSON.parse(await kubectl(host, "-n", "kube-system", "get", "configmap", "k8sd-config", "-o", "jsonpath={.data}"));

  test("has its default values after 'k8s bootstrap'", async () => {
    expect(await k8s(host, ["get"])).toMatchObject({ exitCode: 0, stdout: afterBootstrap });
  });

  test("is published in a signed ConfigMap, and labels show the node's role", async () => {
    await expect.poll(configMap).toEqual({
      "cluster-dns": "10.152.183.10",
      "cluster-domain": "cluster.local",
      "kube-proxy-enabled": "false",
      "k8sd-mac": expect.stringMatching(/^[\w+/]{342}==$/),
    });
    const labels = JSON.parse(await kubectl(host, "get", "nodes", "-o", "jsonpath={.items[0].metadata.labels}"));
    expect(labels).toMatchObject({
      "node-role.kubernetes.io/control-plane": "",
      "node-role.kubernetes.io/worker": "",
      "k8sd.io/role": "control-plane",
    });
  });

  test("restarts only the service whose flags change", async () => {
    const before = await processes(host);
    await host.run("k8s", "set", "annotations=k8sd/v1alpha/args/kube-scheduler=--v=3");
    await expect.poll(() => commandLine(host, "kube-scheduler"), { interval: 500 }).toContain("--v=3");
    expect(await changedSince(host, before)).toEqual(["kube-scheduler"]);
  });

  test("changes with 'k8s set', also in the API and the ConfigMap, and survives a restart of k8sd", async () => {
    const changed = await k8s(host, [
      "set",
      "dns.cluster-domain=shop.local",
      "dns.upstream-nameservers=192.0.2.1,192.0.2.2",
      "annotations=team=shop",
    ]);
    expect(changed).toMatchObject({ exitCode: 0, stdout: "Configuration updated.\n" });
    await expect.poll(configMap).toMatchObject({ "cluster-domain": "shop.local" });
    await host.run("systemctl", "restart", "k8sd");
    await waitForDaemon(host);
    expect(await get("dns.cluster-domain")).toBe("shop.local\n");
    expect(await get("dns.upstream-nameservers")).toBe("[192.0.2.1 192.0.2.2]\n");
    const { metadata } = await callDaemon(host, "GET", "/1.0/k8sd/cluster/config");
    expect(metadata).toMatchObject({ status: { annotations: { team: "shop" } } });
  });

  test("changes with 'k8s enable' and 'k8s disable'", async () => {
    expect((await k8s(host, ["enable", "ingress", "load-balancer"])).stdout).toBe(
      "ingress, load-balancer enabled.\n\n",
    );
    expect(await get("ingress.enabled")).toBe("true\n");
    expect((await k8s(host, ["disable", "ingress"])).stdout).toBe("ingress disabled.\n\n");
    expect(await get("ingress.enabled")).toBe("false\n");
  });

  test.each([
    [["disable", "network"], "gateway requires network to be enabled"],
    [["set", "local-storage.local-path=/srv"], "prevented update of local storage path: value cannot change"],
    [["set", "network.kube-proxy-enabled=true"], "kube-proxy-enabled cannot be set to true when network is enabled"],
  ])("stays unchanged when k8sd rejects %j", async (args, why) => {
    const before = await get("");
    const { exitCode, stderr } = await k8s(host, args);
    expect([exitCode, stderr]).toEqual([1, expect.stringContaining(why)]);
    expect(await get("")).toBe(before);
  });

  test("stays unchanged in a dry run", async () => {
    const { stdout } = await k8s(host, ["set", "dns.cluster-domain=dry.local", "--dry-run"]);
    expect(stdout).toContain("dns.cluster-domain: shop.local -> dry.local\n");
    expect(await get("dns.cluster-domain")).toBe("shop.local\n");
  });
});
