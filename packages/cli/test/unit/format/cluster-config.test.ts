import type { UserFacingClusterConfig } from "@k8sd/api-types";
import { describe, expect, test } from "vitest";
import { configOutput, setOutput } from "../../../src/format/cluster-config.ts";
import { type OutputFormat, render } from "../../../src/format/output.ts";

const config: UserFacingClusterConfig = {
  network: { enabled: true, "kube-proxy-enabled": null },
  dns: {
    enabled: true,
    "cluster-domain": "cluster.local",
    "service-ip": "10.152.183.20",
    "upstream-nameservers": ["/etc/resolv.conf"],
  },
  ingress: { enabled: false, "default-tls-secret": "" },
  "load-balancer": { enabled: false, cidrs: [], "bgp-peer-port": 179 },
  "local-storage": {},
  gateway: { enabled: true },
  "metrics-server": { enabled: true },
  "cloud-provider": "external",
  annotations: { a: "1" },
};

const shown = async (key: string, format: OutputFormat = "plain") => {
  const output = configOutput(config, key);
  return output && (await render(output, format));
};

describe("k8s get", () => {
  test("prints the configuration as YAML with an empty line at the end", async () => {
    const yaml = `network:
  enabled: true
  kube-proxy-enabled: true
dns:
  enabled: true
  cluster-domain: cluster.local
  service-ip: 10.152.183.20
  upstream-nameservers:
  - /etc/resolv.conf
ingress:
  enabled: false
  default-tls-secret: ""
load-balancer:
  enabled: false
  cidrs: []
  bgp-peer-port: 179
gateway:
  enabled: true
`;
    expect(await shown("")).toBe(`${yaml}\n`);
    expect(await shown("", "yaml")).toBe(yaml);
  });

  test("prints every section in JSON", async () => {
    const { "cloud-provider": _provider, annotations: _annotations, ...sections } = config;
    expect(JSON.parse((await shown("", "json")) ?? "")).toEqual({
      ...sections,
      network: { enabled: true, "kube-proxy-enabled": true },
      "metrics-server": {},
      api: {},
      oidc: {},
      security: {},
    });
  });

  test.each([
    ["gateway", "enabled: true\n\n", '{\n  "enabled": true\n}\n'],
    ["local-storage", "{}\n\n", "{}\n"],
    ["network.kube-proxy-enabled", "true\n", "true\n"],
    ["dns.cluster-domain", "cluster.local\n", '"cluster.local"\n'],
    ["dns.upstream-nameservers", "[/etc/resolv.conf]\n", '[\n  "/etc/resolv.conf"\n]\n'],
    ["load-balancer.cidrs", "[]\n", "[]\n"],
    ["load-balancer.l2-interfaces", "[]\n", "null\n"],
    ["load-balancer.bgp-peer-port", "179\n", "179\n"],
    ["load-balancer.bgp-peer-asn", "0\n", "0\n"],
    ["local-storage.default", "false\n", "false\n"],
    ["ingress.default-tls-secret", "\n", '""\n'],
    ["annotations", 'a: "1"\n\n', '{\n  "a": "1"\n}\n'],
    ["annotations.a", "1\n", '"1"\n'],
    ["annotations.toString", "\n", '""\n'],
    ["cloud-provider", "external\n", '"external"\n'],
    ["metrics-server.enabled", "true\n", "true\n"],
  ])("prints %s", async (key, plain, json) => {
    expect([await shown(key), await shown(key, "json")]).toEqual([plain, json]);
  });

  test.each(["dns.", "dns.x", "x", "toString"])("knows no %s", async (key) => {
    expect(await shown(key)).toBeUndefined();
  });
});

test("k8s set prints the changed keys", async () => {
  const output = setOutput({ dns: { "cluster-domain": "a.local" }, annotations: { a: "-" } });
  expect(await render(output, "plain")).toBe("Configuration updated.\n");
  expect(await render(output, "yaml")).toBe(
    "cluster-config:\n  dns:\n    cluster-domain: a.local\n  annotations:\n    a: '-'\n",
  );
  expect(JSON.parse(await render(output, "json"))).toEqual({
    "cluster-config": {
      network: { "kube-proxy-enabled": null },
      dns: { "cluster-domain": "a.local" },
      ingress: {},
      "load-balancer": {},
      "local-storage": {},
      gateway: {},
      "metrics-server": {},
      api: {},
      oidc: {},
      security: {},
      annotations: { a: "-" },
    },
  });
});
