import { expect, test } from "vitest";
import { isOnlyKubernetes } from "../../../../../src/subsystems/network/firewall/ipvs-services.ts";

const head = `IP Virtual Server version 1.2.1 (size=4096)
Prot LocalAddress:Port Scheduler Flags
  -> RemoteAddress:Port Forward Weight ActiveConn InActConn
`;
const shown = `9: kube-ipvs0    inet 10.152.183.1/32 scope global kube-ipvs0\\       valid_lft forever
9: kube-ipvs0    inet6 fd98::1/128 scope global \\       valid_lft forever
`;
const ours = `TCP  0A98B701:01BB rr
  -> 0A4E0001:192B      Masq    1      0          0
TCP  [fd98:0000:0000:0000:0000:0000:0000:0001]:01BB rr
UDP  0A4E0001:7A12 rr
`;

test.each([
  ["Services and node ports", ours, true],
  ["no virtual service", "", true],
  ["a virtual service at another address", `${ours}TCP  C0A80064:0050 wlc persistent 50\n`, false],
  ["a virtual service for marked packets", `${ours}FWM  00000001 rr\n`, false],
])("recognizes whether a table is kube-proxy's alone: %s", (_case, table, expected) => {
  expect(isOnlyKubernetes(head + table, shown)).toBe(expected);
});
