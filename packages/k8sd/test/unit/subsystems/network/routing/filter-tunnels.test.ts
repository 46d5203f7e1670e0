import { expect, test } from "vitest";
import { renderTunnelRules } from "../../../../../src/subsystems/network/routing/filter-tunnels.ts";

test("only nodes may send packets to the port of the tunnels", () => {
  const members = [{ addresses: ["10.0.0.2", "fd00::2"] }, { addresses: ["10.0.0.1"] }];
  expect(renderTunnelRules(members, 8472)).toBe(`	chain input {
		type filter hook input priority -1; policy accept;
		udp dport 8472 ip saddr != { 10.0.0.1, 10.0.0.2 } counter drop
		udp dport 8472 ip6 saddr != { fd00::2 } counter drop
	}
`);
  expect(renderTunnelRules([{ addresses: ["10.0.0.1"] }], 8472)).toContain(
    "udp dport 8472 meta nfproto ipv6 counter drop",
  );
});
