import { describe, expect, test } from "vitest";
import { type PodChain, planChain, podChains } from "../../../../../src/subsystems/network/firewall/pod-rules.ts";
import { aNode, aWorker } from "../../../core/components/support.ts";

const rulesOf = (chains: readonly PodChain[]): Record<string, readonly string[]> =>
  Object.fromEntries(chains.map(({ name, rules }) => [name, rules]));

describe("podChains", () => {
  test("accepts the cluster's range when forwarding, and this node's range for the node's own services", () => {
    const network = { ...aNode().network, podCidrs: ["10.20.0.0/16"], nodePodCidrs: ["10.20.3.0/24"] };
    expect(rulesOf(podChains(aNode({ network, securePort: 16443 }), 4))).toEqual({
      "K8SD-MASQUERADE": ["-s 10.20.3.0/24 ! -d 10.20.0.0/16 -j MASQUERADE"],
      "K8SD-FORWARD": ["-s 10.20.0.0/16 -j ACCEPT", "-d 10.20.0.0/16 -j ACCEPT"],
      "K8SD-INPUT": [
        "-s 10.20.3.0/24 -i cni0 -m conntrack --ctstate RELATED,ESTABLISHED,DNAT -j ACCEPT",
        "-s 10.20.3.0/24 -i cni0 -p tcp -m multiport --dports 6400,10248,10250,16443 -j ACCEPT",
      ],
      "K8SD-OUTPUT": ["-d 10.20.0.0/16 -j ACCEPT"],
    });
    expect(podChains(aNode({ network }), 6)).toEqual([]);
  });

  test("lets IPv6 Pods find their node, on a worker too", () => {
    const network = { ...aNode().network, podCidrs: ["fd01::/108"], nodePodCidrs: ["fd01::100/120"] };
    const rules = rulesOf(podChains(aWorker({ network }), 6));
    expect(rules["K8SD-OUTPUT"]).toEqual(["-o cni0 -p ipv6-icmp -j ACCEPT", "-d fd01::/108 -j ACCEPT"]);
    expect(rules["K8SD-INPUT"]).toEqual([
      "-i cni0 -p ipv6-icmp -j ACCEPT",
      "-s fd01::100/120 -i cni0 -m conntrack --ctstate RELATED,ESTABLISHED,DNAT -j ACCEPT",
      "-s fd01::100/120 -i cni0 -p tcp -m multiport --dports 6400,6443,10248,10250 -j ACCEPT",
    ]);
  });
});

describe("planChain", () => {
  const chain: PodChain = {
    table: "filter",
    name: "K8SD-FORWARD",
    from: "FORWARD",
    place: "first",
    rules: ["-s 10.1.0.0/16 -j ACCEPT"],
  };
  const listed = (...rules: string[]): string => ["-P FORWARD DROP", ...rules, ""].join("\n");
  const kube = "-A FORWARD -m conntrack --ctstate NEW -j KUBE-SERVICES";
  const reject = "-A FORWARD -j REJECT --reject-with icmp-host-prohibited";
  const jump = "-A FORWARD -j K8SD-FORWARD";
  const own = "-N K8SD-FORWARD\n-A K8SD-FORWARD -s 10.1.0.0/16 -j ACCEPT\n";

  test("creates the chain after the rules of Kubernetes and before those of others", () => {
    expect(planChain(chain, listed(kube, reject), "")).toBe(`*filter
:K8SD-FORWARD - [0:0]
-A K8SD-FORWARD -s 10.1.0.0/16 -j ACCEPT
-I FORWARD 2 -j K8SD-FORWARD
COMMIT
`);
    expect(planChain({ ...chain, place: "last" }, listed(kube, reject), "")).toContain("-I FORWARD 3 ");
    expect(planChain(chain, listed(), "")).toContain("-I FORWARD 1 ");
  });

  test("changes nothing that is right, also when others insert their rules before", () => {
    expect(planChain(chain, listed(kube, jump, reject), own)).toBe("");
    expect(planChain(chain, listed("-A FORWARD -j DOCKER-USER", kube, jump), own)).toBe("");
    expect(planChain({ ...chain, place: "last" }, listed(jump, kube), own)).toBe("");
  });

  test("moves a jump that comes before those of Kubernetes, and removes a second one", () => {
    for (const [rules, moved] of [
      [[jump, kube, reject], "-D FORWARD -j K8SD-FORWARD\n-I FORWARD 2 -j K8SD-FORWARD\n"],
      [[kube, jump, jump], "-D FORWARD -j K8SD-FORWARD\n-D FORWARD -j K8SD-FORWARD\n-I FORWARD 2 -j K8SD-FORWARD\n"],
    ] as const) {
      expect(planChain(chain, listed(...rules), own)).toContain(moved);
    }
  });

  test("replaces rules that are missing or from another cluster, and keeps the jump", () => {
    for (const present of ["-N K8SD-FORWARD\n", `${own}-A K8SD-FORWARD -s 10.9.0.0/16 -j ACCEPT\n`]) {
      expect(planChain(chain, listed(jump), present)).toBe(`*filter
:K8SD-FORWARD - [0:0]
-A K8SD-FORWARD -s 10.1.0.0/16 -j ACCEPT
COMMIT
`);
    }
  });
});
