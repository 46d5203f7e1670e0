import { describe, expect, test } from "vitest";
import {
  type Evidence,
  explainPodNetwork,
  type Unreached,
} from "../../../../../src/subsystems/network/probe/explain.ts";

const none = { INPUT: [], FORWARD: [] };
const healthy: Evidence = {
  podCidrs: ["10.1.0.0/16", "fd01::/108"],
  straying: undefined,
  forwards: { 4: true, 6: true },
  drops: { 4: none, 6: none },
  ufw: false,
  chains: none,
};
const node: Unreached = { address: "10.0.0.1", what: "this node", hooks: ["INPUT"] };
const api: Unreached = { address: "10.152.183.1", what: "the API server", hooks: ["INPUT", "FORWARD"] };
const peer: Unreached = { address: "10.1.0.7", what: "each other", hooks: ["FORWARD"] };
const other: Unreached = { address: "10.1.1.7", what: "Pods of n2", hooks: ["FORWARD"], node: "n2" };
const dropping = (hook: "INPUT" | "FORWARD", text: string, table = "filter") => ({
  4: { ...none, [hook]: [{ table, text }] },
  6: none,
});

describe("why Pods cannot reach something", () => {
  test.each<[string, readonly Unreached[], Partial<Evidence>, string, string]>([
    [
      "a policy of the firewall, told once for all that it stops",
      [node, api],
      { drops: dropping("INPUT", "-P INPUT DROP") },
      "FirewallDrops",
      "Pods of this node cannot reach this node and the API server: the firewall drops the packets with 'iptables -P INPUT DROP'. Run 'iptables -I INPUT -s 10.1.0.0/16 -j ACCEPT'.",
    ],
    [
      "a rule against forwarding",
      [peer],
      { drops: dropping("FORWARD", "-A FORWARD -s 10.1.0.0/24 -j DROP") },
      "FirewallDrops",
      "Pods of this node cannot reach each other: the firewall drops the packets with 'iptables -A FORWARD -s 10.1.0.0/24 -j DROP'. Run 'iptables -I FORWARD -s 10.1.0.0/16 -j ACCEPT' and 'iptables -I FORWARD -d 10.1.0.0/16 -j ACCEPT'.",
    ],
    [
      "ufw, whose own command keeps the rule",
      [node],
      { ufw: true, drops: dropping("INPUT", "-P INPUT DROP") },
      "FirewallDrops",
      "Pods of this node cannot reach this node: the firewall drops the packets with 'iptables -P INPUT DROP'. Run 'ufw allow from 10.1.0.0/16'.",
    ],
    [
      "a rule that no accepting rule can overrule",
      [node],
      { drops: dropping("INPUT", "-A PREROUTING -s 10.1.0.0/16 -j DROP", "raw") },
      "FirewallDrops",
      "Pods of this node cannot reach this node: the firewall drops the packets with 'iptables -t raw -A PREROUTING -s 10.1.0.0/16 -j DROP'. Remove the rule with 'iptables -t raw -D PREROUTING -s 10.1.0.0/16 -j DROP'.",
    ],
    [
      "firewalld",
      [node],
      { chains: { ...none, INPUT: [{ table: "inet firewalld", chain: "filter_INPUT" }] } },
      "FirewallDrops",
      "Pods of this node cannot reach this node: firewalld has not loaded k8sd's policies. Run 'firewall-cmd --reload'; to keep changes that you made without --permanent, run 'firewall-cmd --runtime-to-permanent' first.",
    ],
    [
      "a route of somebody else",
      [node, other],
      { straying: "10.1.0.0/24 via 10.0.0.9 dev eth0" },
      "RouteInTheWay",
      "Pods of this node cannot reach this node and Pods of n2: the route '10.1.0.0/24 via 10.0.0.9 dev eth0' takes the answers to another place. Remove it with 'ip route del 10.1.0.0/24 via 10.0.0.9 dev eth0'.",
    ],
    [
      "a VPN for all traffic",
      [node],
      { straying: "default dev vpn0 table 52" },
      "RouteInTheWay",
      "Pods of this node cannot reach this node: the route 'default dev vpn0 table 52' takes the answers to another place. Except the Pods with 'ip -4 rule add to 10.1.0.0/16 lookup main priority 2500', also at each boot.",
    ],
    [
      "a closed port of the tunnel to a node in another network",
      [other],
      { tunnels: [{ podCidr: "10.1.1.0/24", port: 8472 }] },
      "NotForwardedToNode",
      "Pods of this node cannot reach Pods of n2: the tunnel loses the packets. Let the firewalls of both nodes and the network between them accept UDP port 8472 in both directions.",
    ],
    [
      "forwarding that is off, only for what is forwarded",
      [node, other],
      { forwards: { 4: false, 6: true }, drops: dropping("INPUT", "-P INPUT DROP") },
      "FirewallDrops",
      "Pods of this node cannot reach this node: the firewall drops the packets with 'iptables -P INPUT DROP'. Run 'iptables -I INPUT -s 10.1.0.0/16 -j ACCEPT'. Pods of this node cannot reach Pods of n2: this machine does not forward packets. Run 'sysctl -w net.ipv4.ip_forward=1', and set it in /etc/sysctl.d too.",
    ],
    [
      "something beyond this machine",
      [other],
      {},
      "NotForwardedToNode",
      "Pods of this node cannot reach Pods of n2: nothing on this machine drops the packets. Let the firewall of n2 and the network between the nodes accept packets from and to 10.1.0.0/16.",
    ],
  ])("is %s", (_, unreached, evidence, reason, message) => {
    expect(explainPodNetwork(unreached, { ...healthy, ...evidence })).toEqual({ reason, message });
  });

  test("uses the range and the program of the address's IP family", () => {
    const drops = { 4: none, 6: { ...none, INPUT: [{ table: "filter", text: "-P INPUT DROP" }] } };
    expect(explainPodNetwork([{ ...node, address: "fd00::1" }], { ...healthy, drops })?.message).toContain(
      "'ip6tables -I INPUT -s fd01::/108 -j ACCEPT'",
    );
  });

  test("is a note when not all Pods need it", () => {
    const optional: Unreached = { ...other, optional: true };
    expect(explainPodNetwork([optional], healthy)).toMatchObject({ harmless: true });
    expect(explainPodNetwork([optional, node], healthy)).not.toHaveProperty("harmless");
  });

  test("is nothing while all is reached", () => {
    expect(explainPodNetwork([], healthy)).toBeUndefined();
  });
});
