import { expect, test } from "vitest";
import { overriddenArguments } from "../../../../src/core/config/ineffective-settings.ts";
import { documents } from "../../../../src/core/config/user-files.ts";

const warnings = (text: string): readonly string[] =>
  documents.bootstrap.check(text).warnings.map(({ message, remedy }) => `${message}. ${remedy}`);
const cluster = (settings: string): string => `cluster-config: { ${settings} }`;
const annotated = (key: string, value = "x", more = ""): string =>
  cluster(`annotations: { ${key}: "${value}" }, ${more}`);
const bgp = "enabled: true, bgp-mode: true, bgp-local-asn: 1";

test.each([
  [annotated("k8sd/v1alpha1/cilium/devices"), "The built-in network is not Cilium"],
  [annotated("k8sd/v1alpha1/args/kubelet"), 'Did you mean "k8sd/v1alpha/args/kubelet"?'],
  [annotated("args/kubelet"), 'Did you mean "k8sd/v1alpha/args/kubelet"?'],
  [annotated("k8sd/v1alpha/args/kubelet", "--v=1 --v=2 --v=3"), "repeats --v, and only the last value"],
  [annotated("k8sd/v1alpha/args/etcd", "--quota-backend-bytes=1"), "while the datastore is not k8sd's own etcd"],
  [annotated("k8sd/v1alpha1/cilium/tunnel-port", "8473"), "while network is disabled"],
  [cluster("network: { routing: tunnel }"), "network.routing has no effect while network is disabled"],
  [cluster("network: { enabled: true, encryption: wireguard, routing: direct }"), "while WireGuard carries"],
  [annotated("k8sd/v1alpha1/metrics-server/image-tag", "1", "metrics-server: { enabled: false }"), "metrics-server is"],
  [cluster("load-balancer: { cidrs: [10.0.0.1-10.0.0.9] }"), "cidrs has no effect while load-balancer is disabled"],
  [cluster("load-balancer: { enabled: true, bgp-peer-asn: 1 }"), "while load-balancer.bgp-mode is false"],
  [cluster("load-balancer: { enabled: true, l2-mode: false, l2-interfaces: [a] }"), "l2-mode is false"],
  [
    annotated("k8sd/v1alpha1/metallb/bgp-peers", "[]", `load-balancer: { ${bgp}, bgp-peer-asn: 2 }`),
    "bgp-peers is set",
  ],
  [cluster("ingress: { default-tls-secret: site }"), "while ingress is disabled"],
  [cluster("local-storage: { local-path: /data }"), "while local-storage is disabled"],
  ["extra-node-etcd-args: { --v: '1' }", "extra-node-etcd-args has no effect while the datastore"],
  [
    "datastore-type: external\ndatastore-servers: ['http://10.0.0.1:2379']\netcd-ca-crt: x",
    "the datastore is external",
  ],
  [`${cluster("network: { kube-proxy-enabled: false }")}\nextra-node-kube-proxy-args: { --v: '1' }`, "does not run"],
])("warns about %s", (text, warning) => {
  expect(warnings(text)).toEqual([expect.stringContaining(warning)]);
});

test.each([
  "{}",
  cluster("network: { enabled: true, routing: tunnel }"),
  cluster("network: { enabled: true, encryption: wireguard, routing: auto }"),
  annotated("example.com/team"),
  cluster(
    "load-balancer: { enabled: false, cidrs: [], l2-mode: true, bgp-peer-port: 0 }, ingress: { default-tls-secret: '' }",
  ),
  cluster(`load-balancer: { ${bgp}, bgp-peer-asn: 2, bgp-peer-address: 10.0.0.1 }`),
  "datastore-type: etcd\nextra-node-etcd-args: { --v: '1' }",
  "extra-node-etcd-args: {}\netcd-peer-port: 2390\nextra-node-kube-proxy-args: { --v: '1' }",
])("does not warn about %s", (text) => {
  expect([documents.bootstrap.check(text).problems, warnings(text)]).toEqual([[], []]);
});

test("finds the cluster's arguments that a node gives another value", () => {
  const annotations = {
    "k8sd/v1alpha/args/kubelet": "--max-pods=200 --v=2 --read-only-port=0 --rotate-certificates=-",
  };
  const extraArgs = {
    kubelet: { "--max-pods": "50", "--v": "2", "--rotate-certificates": null },
    etcd: { "--v": "1" },
  };
  expect(overriddenArguments({ annotations }, { extraArgs })).toEqual(["--max-pods of kubelet"]);
});
