import { describe, expect, test } from "vitest";
import type { NetworkPolicy, Pod } from "../../../../../src/core/kube/resources.ts";
import {
  type PolicyPod,
  policyPod,
  renderBroadcasts,
  renderPolicies,
} from "../../../../../src/subsystems/network/policies/policy-rules.ts";

const aPod = (address: string, change: Partial<PolicyPod> = {}): PolicyPod => ({
  uid: "",
  node: "n1",
  namespace: "shop",
  labels: { app: "web" },
  addresses: [address],
  ports: [],
  ...change,
});
const client = aPod("10.1.1.9", { node: "n2", labels: { app: "client" } });
const stranger = aPod("10.1.1.8", { node: "n2", namespace: "other", labels: { app: "client" } });
const namespaces = new Map([
  ["shop", { "kubernetes.io/metadata.name": "shop" }],
  ["other", { "kubernetes.io/metadata.name": "other" }],
]);

function render(pods: readonly PolicyPod[], ...specs: NonNullable<NetworkPolicy["spec"]>[]): string {
  const policies = specs.map((spec) => ({ metadata: { namespace: "shop" }, spec }));
  return renderPolicies("n1", { policies, pods, namespaces });
}

/** The rules of one policy. */
function rulesOf(text: string, chain: string): readonly string[] {
  const body = text.split(`chain ${chain} {\n`)[1]?.split("\t}")[0] ?? "";
  return body.split("\n").flatMap((line) => line.trim() || []);
}

describe("rules of NetworkPolicies", () => {
  test("are none for a node without Pods that a policy selects", () => {
    expect(render([client], { podSelector: { matchLabels: { app: "web" } }, policyTypes: ["Ingress"] })).toBe("");
    expect(render([aPod("10.1.0.5")])).toBe("");
  });

  test("deny what no policy allows, except for a Pod itself, answers and its own node", () => {
    const text = render([aPod("10.1.0.5"), aPod("10.1.0.6"), client], { podSelector: {}, policyTypes: ["Ingress"] });
    expect(text).toBe(`	chain ingress-policy-0 {
	}
	chain ingress-pods-0 {
		jump ingress-policy-0
		counter drop
	}
	chain ingress {
		type filter hook forward priority -1; policy accept;
		ct direction reply accept
		ct state related accept
		icmpv6 type { nd-neighbor-solicit, nd-neighbor-advert, nd-router-solicit, nd-router-advert } accept
		iifname "cni0" ip6 saddr fe80::/10 drop
		iifname "cni0" ip6 daddr { fe80::/10, ff02::/16 } drop
		ip saddr . ip daddr { 10.1.0.5 . 10.1.0.5, 10.1.0.6 . 10.1.0.6 } accept
		ip daddr vmap { 10.1.0.5 : goto ingress-pods-0, 10.1.0.6 : goto ingress-pods-0 }
	}
`);
  });

  test.each<[string, NonNullable<NetworkPolicy["spec"]>, readonly string[]]>([
    ["everything", { ingress: [{}] }, ["accept"]],
    [
      "Pods of the same namespace by their labels",
      { ingress: [{ from: [{ podSelector: { matchLabels: { app: "client" } } }] }] },
      ["ip saddr { 10.1.1.9 } accept"],
    ],
    [
      "Pods of chosen namespaces",
      { ingress: [{ from: [{ namespaceSelector: {}, podSelector: { matchLabels: { app: "client" } } }] }] },
      ["ip saddr { 10.1.1.9, 10.1.1.8 } accept"],
    ],
    [
      "ranges of addresses with exceptions",
      { ingress: [{ from: [{ ipBlock: { cidr: "10.0.0.7/8", except: ["10.1.0.0/16", "10.2.0.0/16"] } }] }] },
      ["ip saddr 10.0.0.0/8 ip saddr != 10.1.0.0/16 ip saddr != 10.2.0.0/16 accept"],
    ],
    [
      "ports",
      {
        ingress: [
          { ports: [{ port: 80, endPort: 80 }, { protocol: "UDP", port: 5000, endPort: 5010 }, { protocol: "SCTP" }] },
        ],
      },
      ["tcp dport 80 accept", "udp dport 5000-5010 accept", "meta l4proto sctp accept"],
    ],
    [
      "a port by the name that the Pod's container gives it",
      { ingress: [{ from: [{ podSelector: {} }], ports: [{ port: "http" }] }] },
      ["ip saddr { 10.1.0.5, 10.1.1.9 } ip daddr { 10.1.0.5 } tcp dport 8080 accept"],
    ],
    ["nobody, when no Pod matches", { ingress: [{ from: [{ podSelector: { matchLabels: { app: "none" } } }] }] }, []],
  ])("allow %s", (_what, spec, expected) => {
    const web = aPod("10.1.0.5", { ports: [{ name: "http", containerPort: 8080 }] });
    const text = render([web, client, stranger], { podSelector: { matchLabels: { app: "web" } }, ...spec });
    expect(rulesOf(text, "ingress-policy-0")).toEqual(expected);
  });

  test("allow egress to the port that the name means in each receiving Pod", () => {
    const http = (containerPort: number) => ({ ports: [{ name: "http", containerPort }] });
    const text = render(
      [aPod("10.1.0.5"), { ...client, ...http(80) }, { ...stranger, namespace: "shop", ...http(81) }],
      {
        podSelector: { matchLabels: { app: "web" } },
        policyTypes: ["Egress"],
        egress: [{ ports: [{ port: "http" }] }],
      },
    );
    expect(rulesOf(text, "egress-policy-0")).toEqual([
      "ip daddr { 10.1.1.9 } tcp dport 80 accept",
      "ip daddr { 10.1.1.8 } tcp dport 81 accept",
    ]);
    expect(text).toContain("ip saddr vmap { 10.1.0.5 : goto egress-pods-0 }");
    expect(text).not.toContain("chain ingress");
  });

  test("are separate for both IP families", () => {
    const dual = { addresses: ["10.1.0.5", "fd01::5"] };
    const text = render([aPod("", dual), { ...client, addresses: ["10.1.1.9", "fd01::109"] }], {
      podSelector: { matchLabels: { app: "web" } },
      ingress: [{ from: [{ podSelector: { matchLabels: { app: "client" } } }, { ipBlock: { cidr: "fd77::/64" } }] }],
    });
    expect(rulesOf(text, "ingress-policy-0")).toEqual([
      "ip saddr { 10.1.1.9 } accept",
      "ip6 saddr { fd01::109 } accept",
      "ip6 saddr fd77::/64 accept",
    ]);
    expect(text).toContain("ip6 daddr vmap { fd01::5 : goto ingress-pods-0 }");
  });
});

describe("Pods for policies", () => {
  const status = { phase: "Running", podIP: "10.1.0.5", podIPs: [{ ip: "10.1.0.5" }, { ip: "fd01::5" }] } as const;

  test("have each address once", () => {
    expect(policyPod({ spec: { nodeName: "n1", containers: [] }, status })?.addresses).toEqual(["10.1.0.5", "fd01::5"]);
  });

  test.each<[string, Pod]>([
    ["uses its node's address", { spec: { hostNetwork: true, containers: [] }, status }],
    ["has ended", { status: { ...status, phase: "Succeeded" } }],
  ])("leave out one that %s", (_why, pod) => {
    expect(policyPod(pod)).toBeUndefined();
  });
});

test("an isolated Pod gets broadcasts only from the Pods of its node that a policy allows", () => {
  const ports = [{ name: "gossip", protocol: "UDP", containerPort: 7946 }] as const;
  const web = aPod("10.1.0.5", { interfaces: ["veth1"], ports });
  const near = aPod("10.1.0.6", { interfaces: ["veth2"], labels: { app: "client" } });
  const from = [{ podSelector: { matchLabels: { app: "client" } } }];
  const ingress = [{ from, ports: [{ port: "gossip", protocol: "UDP" as const }] }];
  const policy = { metadata: { namespace: "shop" }, spec: { podSelector: { matchLabels: { app: "web" } }, ingress } };
  const text = renderBroadcasts("n1", { policies: [policy], pods: [web, near, client], namespaces });
  expect(rulesOf(text, "broadcasts").slice(-2)).toEqual([
    'oifname . ip daddr { "veth1" . 10.1.0.5 } accept',
    'oifname vmap { "veth1" : goto ingress-pods-0 }',
  ]);
  expect(rulesOf(text, "ingress-policy-0")).toEqual([
    'ip saddr { 10.1.0.6 } oifname { "veth1" } udp dport 7946 accept',
  ]);
  expect(renderBroadcasts("n1", { policies: [policy], pods: [near], namespaces })).toBe("");
});
