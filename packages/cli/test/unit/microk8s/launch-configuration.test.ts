import { documents } from "@k8sd/k8sd/core/config/user-files.ts";
import { describe, expect, test } from "vitest";
import { joinSettings, readLaunchConfiguration } from "../../../src/microk8s/launch-configuration.ts";

const example = `
version: 0.2.0
persistentClusterToken: my-token-with-32-random-characters
extraSANs: [10.10.10.10]
extraKubeletArgs:
  --cluster-dns: 10.152.183.10
extraKubeAPIServerArgs:
  --authorization-mode: RBAC,Node
  --event-ttl: null
extraCNIEnv: { IPv4_SUPPORT: "true", CALICO_VETH_MTU: 1400 }
---
version: 0.2.0
addons:
  - name: metallb
    args: [10.0.1.0/24]
  - { name: dns, disable: true }
  - name: minio
`;

const parts = `
addons: [{ name: dns, args: [10.0.0.53] }, { name: ingress }]
extraSANs: [a.example]
extraKubeletArgs: { --max-pods: "50", --v: "1" }
---
addons: [{ name: ingress, disable: true }, { name: storage }]
extraSANs: [b.example]
extraKubeletArgs: { --v: "2" }
---
`;

describe("a launch configuration", () => {
  test("becomes a valid bootstrap configuration, and what is left out is named", () => {
    const { cluster, node, token, join, ignored } = readLaunchConfiguration(example);
    expect({ ...cluster, ...node }).toEqual({
      "cluster-config": {
        network: { enabled: true },
        dns: { enabled: false },
        "load-balancer": { enabled: true, cidrs: ["10.0.1.0/24"] },
      },
      "extra-sans": ["10.10.10.10"],
      "extra-node-kubelet-args": { "--cluster-dns": "10.152.183.10" },
      "extra-node-kube-apiserver-args": { "--authorization-mode": "RBAC,Node", "--event-ttl": null },
    });
    expect(documents.bootstrap.check(JSON.stringify({ ...cluster, ...node })).problems).toEqual([]);
    expect([token, join, ignored]).toEqual([
      "my-token-with-32-random-characters",
      undefined,
      ["addon minio", "extraCNIEnv.CALICO_VETH_MTU"],
    ]);
  });

  test("has all settings of its documents", () => {
    const { cluster, node, ignored } = readLaunchConfiguration(parts);
    expect(cluster["cluster-config"]).toEqual({
      network: { enabled: true },
      dns: { enabled: true },
      ingress: { enabled: false },
      "local-storage": { enabled: true },
    });
    expect(node).toEqual({
      "extra-sans": ["a.example", "b.example"],
      "extra-node-kubelet-args": { "--max-pods": "50", "--v": "2" },
    });
    expect(ignored).toEqual(["arguments of addon dns"]);
  });

  test("gives a worker only the settings that it can have", () => {
    const launch = readLaunchConfiguration(`${example}\njoin: { url: "10.0.0.1:25000/TOKEN", worker: true }`);
    expect(launch.join).toEqual({ url: "10.0.0.1:25000/TOKEN", worker: true });
    const settings = joinSettings(launch, true);
    expect(settings).toEqual({ "extra-node-kubelet-args": { "--cluster-dns": "10.152.183.10" } });
    expect(documents.worker.check(JSON.stringify(settings)).problems).toEqual([]);
    expect(documents["control-plane"].check(JSON.stringify(joinSettings(launch, false))).problems).toEqual([]);
  });

  test.each([
    ["", /it is empty/],
    ["version: 1.0.0", /its version is "1.0.0"/],
    ["version: 0.1.0\naddons: dns", /line 2: addons: text is not a list/],
    ["version: 0.1.0\njoin: {}", /join has no url/],
    ["persistentClusterToken: short", /persistentClusterToken needs 32 to 256 characters/],
    ["version: [", /^Error: Cannot read the launch configuration: line 1: a bracket is not closed\. Close it, .*\.\n$/],
    ["```yaml\nversion: 0.1.0\n```", /line 1: a Markdown fence is not YAML\. Remove the lines with ```\./],
    ["version: 0.1.0\naddons:\n\t- name: dns", /line 3: a tab indents this line\. Indent with spaces\./],
  ])("%j is refused with the reason", (text, reason) => {
    expect(() => readLaunchConfiguration(text)).toThrow(reason);
  });

  test("is refused when it is too large", () => {
    expect(() => readLaunchConfiguration("\n".repeat(200_000))).toThrow("line 100001: the document is too large.");
  });
});

test.each([
  ["{ IPv4_SUPPORT: true }", undefined, undefined],
  ["{ IPv4_CLUSTER_CIDR: 10.2.0.0/16, IPv6_CLUSTER_CIDR: 'fd02::/64' }", "10.2.0.0/16", undefined],
  ["{ IPv6_SUPPORT: true, IPv6_CLUSTER_CIDR: 'fd02::/64' }", "10.1.0.0/16,fd02::/64", "10.152.183.0/24,fd98::/108"],
  ["{ IPv4_SUPPORT: 'false', IPv6_SUPPORT: 'true' }", "fd01::/64", "fd98::/108"],
])("extraCNIEnv %s gives the cluster its ranges", (settings, pods, services) => {
  const { cluster, ignored } = readLaunchConfiguration(`extraCNIEnv: ${settings}`);
  expect([cluster["pod-cidr"], cluster["service-cidr"], ignored]).toEqual([pods, services, []]);
});

test("a joining worker names the settings of the cluster and of control planes", () => {
  const text = `addons: [{ name: ingress }]
extraSANs: [a.example]
extraCNIEnv: { IPv6_SUPPORT: true }
join: { url: a, worker: true }`;
  const ignored = ["extraSANs of a worker", "addons of a joining node", "ranges of a joining node"];
  expect(readLaunchConfiguration(text).ignored).toEqual(ignored);
});

test("arguments may be numbers, and a worker names the token that it cannot use", () => {
  const text = `extraKubeletArgs: { --max-pods: 250, --v: null }
persistentClusterToken: my-token-with-32-random-characters
join: { url: a, worker: true }`;
  expect(readLaunchConfiguration(text)).toMatchObject({
    node: { "extra-node-kubelet-args": { "--max-pods": "250", "--v": null } },
    token: "",
    ignored: ["persistentClusterToken of a worker"],
  });
});

describe("a launch configuration as people write it", () => {
  test.each([
    ["join: { url: a, worker: yes }", { join: { url: "a", worker: true } }],
    ["join: { url: a, worker: On }", { join: { url: "a", worker: true } }],
    ["join: { url: a, worker: no }", { join: { url: "a", worker: false } }],
    ["join: { url: a, Worker: true }", { join: { worker: true }, warnings: [expect.stringContaining("join.Worker")] }],
    ["join: { worker: yes }\n---\njoin: { url: a }", { join: { url: "a", worker: true } }],
    ["addons: [{ name: ingress, disable: yes }]", { cluster: { "cluster-config": { ingress: { enabled: false } } } }],
    ["addons: [{ name: rbac, disable: yes }]", { cluster: { "disable-rbac": true } }],
    ["addons: [{ name: constructor }]", { ignored: ["addon constructor"] }],
    [
      "addons: [{ name: metallb, args: ['10.0.1.1-10.0.1.9,10.0.2.0/24'] }]",
      { cluster: { "cluster-config": { "load-balancer": { cidrs: ["10.0.1.1-10.0.1.9", "10.0.2.0/24"] } } } },
    ],
    ["extraCNIEnv: { IPv6_SUPPORT: yes }", { cluster: { "pod-cidr": "10.1.0.0/16,fd01::/64" } }],
    ["extraCNIEnv: { IPV6_SUPPORT: 'True' }", { cluster: { "pod-cidr": "10.1.0.0/16,fd01::/64" }, ignored: [] }],
    ["version: 0.2\naddons:\njoin:\nextraCNIEnv:", { join: undefined, ignored: [] }],
    [`persistentClusterToken: ${"01234567".repeat(4)}`, { token: "01234567".repeat(4) }],
    [`persistentWorkerToken: ${"w".repeat(32)}`, { token: "", workerToken: "w".repeat(32), ignored: [] }],
    [
      "extraKubeliteEnv: { A: 1 }\naddonRepositories: [{ name: a }]",
      { ignored: ["addonRepositories", "extraKubeliteEnv"] },
    ],
  ])("%j has the intended value", (text, launch) => {
    expect(readLaunchConfiguration(text)).toMatchObject(launch);
  });

  test.each([
    ['join: { url: a, worker: "true" }', 'join.worker: "true" is not true or false. Write true without quotes.'],
    ["join: { url: a, worker: 1 }", "join.worker"],
    ["join: { url: a, wroker: true }", 'Did you mean "worker"?'],
    ["join:\n  url: a\nworker: true", 'line 3: unknown key "worker". Indent it below "join:".'],
    ["version: 0.2.0\n---\njoins: { url: a }", 'line 3: unknown key "joins". Did you mean "join"?'],
    ["join: { url: '' }", "join has no url"],
    ["addons: [{ name: dns, disabled: true }]", 'Did you mean "disable"?'],
    ["addons: [{ disable: true }]", "an entry of addons has no name"],
    ["extraCNIEnv: { IPv6_SUPPORT: enabled }", 'extraCNIEnv.IPv6_SUPPORT is "enabled", not true or false'],
    ["extraCNIEnv: { IPv4_SUPPORT: no }", "neither IPv4 nor IPv6"],
    [`persistentClusterToken: ${"w".repeat(32)}\npersistentWorkerToken: ${"w".repeat(32)}`, "must differ"],
  ])("%j is refused with the cause", (text, reason) => {
    expect(() => readLaunchConfiguration(text)).toThrow(reason);
  });
});
