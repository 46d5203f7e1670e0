import { expect, test } from "vitest";
import type { NetworkInterface } from "../../../../src/core/host/host.ts";
import { addressesToHold } from "../../../../src/subsystems/address/hold-address.ts";

const nic = (name: string, address: string, prefix = 24): NetworkInterface => ({
  name,
  addresses: [{ address, prefix, family: 4, internal: false }],
});
const own = ["192.0.2.5", "fd77::5"];

test.each([
  ["holds both addresses without a link", [], false, own],
  ["keeps holding them", [nic("k8sd-offline", "192.0.2.5", 32)], false, own],
  ["holds them beside another network", [nic("wlan0", "198.51.100.9")], false, own],
  ["holds none when its link is back", [], true, []],
  ["holds none in a network where another machine may have the address", [nic("wlan0", "192.0.2.9")], false, []],
])("a single node %s", (_title, interfaces, hasLink, expected) => {
  expect(addressesToHold(own, interfaces, hasLink)).toEqual(expected);
});
