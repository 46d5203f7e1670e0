import { describe, expect, test } from "vitest";
import { setOption } from "../../../src/input/config-keys.ts";

const set = (...options: string[]) => options.reduce(setOption, {});

describe("setOption", () => {
  test.each([
    ["dns.enabled=T", { dns: { enabled: true } }],
    ["gateway.enabled=", { gateway: { enabled: false } }],
    ["dns.cluster-domain=a=b", { dns: { "cluster-domain": "a=b" } }],
    ["load-balancer.bgp-local-asn=0x10", { "load-balancer": { "bgp-local-asn": 16 } }],
    ["load-balancer.bgp-peer-asn=64_512", { "load-balancer": { "bgp-peer-asn": 64512 } }],
    ["load-balancer.bgp-peer-port=0263", { "load-balancer": { "bgp-peer-port": 179 } }],
    ["load-balancer.bgp-peer-port=", { "load-balancer": { "bgp-peer-port": 0 } }],
    [
      "load-balancer.cidrs=[10.0.0.0/24, 10.1.0.1-10.1.0.9]",
      { "load-balancer": { cidrs: ["10.0.0.0/24", "10.1.0.1-10.1.0.9"] } },
    ],
    ["load-balancer.l2-interfaces=eth0,eth1 eth2", { "load-balancer": { "l2-interfaces": ["eth0", "eth1", "eth2"] } }],
    ["dns.upstream-nameservers=[::1]:53", { dns: { "upstream-nameservers": ["[::1]:53"] } }],
    ["dns.upstream-nameservers=", { dns: { "upstream-nameservers": [] } }],
    ["cloud-provider=", { "cloud-provider": "" }],
    ["annotations=a=1,b=- c=x=y", { annotations: { a: "1", b: "-", c: "x=y" } }],
    ["annotations={a: 1.10, b: yes, c: 'd e'}", { annotations: { a: "1.10", b: "yes", c: "d e" } }],
    [
      "annotations=a=1,k8sd/v1alpha/args/kubelet=--v=4 --node-labels=a=b,c/d=e, k8sd/v1alpha/args/etcd=- b=2",
      {
        annotations: {
          a: "1",
          b: "2",
          "k8sd/v1alpha/args/etcd": "-",
          "k8sd/v1alpha/args/kubelet": "--v=4 --node-labels=a=b,c/d=e",
        },
      },
    ],
    ["annotations=", {}],
  ])("parses %s", (option, expected) => {
    expect(set(option)).toEqual(expected);
  });

  test("keeps the earlier options", () => {
    expect(set("dns.enabled=true", "annotations=a=1,b=1", "dns.cluster-domain=x", "annotations=b=2")).toEqual({
      dns: { enabled: true, "cluster-domain": "x" },
      annotations: { a: "1", b: "2" },
    });
  });

  test.each([
    ["dns.enabled", "option not in <key>=<value> format"],
    ["dns=true", 'unknown option key "dns"'],
    ["dns.enable=true", 'unknown option key "dns.enable"'],
    ["annotations.a=1", 'unknown option key "annotations.a"'],
    ["constructor.name=x", 'unknown option key "constructor.name"'],
    ["dns.enabled=yes", 'invalid option "dns.enabled=yes": "yes" is not true or false'],
    [
      "load-balancer.bgp-peer-port=1.5",
      'invalid option "load-balancer.bgp-peer-port=1.5": "1.5" is not a whole number',
    ],
    ["load-balancer.bgp-peer-port=08", '"08" is not a whole number'],
    ["load-balancer.cidrs=[a, [b]]", '"[a, [b]]" is not a list of strings'],
    ["annotations={a: [b]}", 'the value of "a" is not a string'],
    ["annotations=a", '"a" is not <key>=<value>'],
    ["annotations=a=--v=4 --max-pods=9", '"--max-pods=9" is not <key>=<value>'],
  ])("rejects %s", (option, reason) => {
    expect(() => set(option)).toThrow(reason);
  });
});
