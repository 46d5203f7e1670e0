import { expect, test } from "vitest";
import { ownLinks } from "../../../../../src/subsystems/network/routing/router-links.ts";

test("the interface of an address with a label is the device", () => {
  const link = (name: string, address: string) => ({
    name,
    addresses: [{ address, family: 4 as const, prefix: 24, internal: false }],
  });
  const interfaces = () => [link("eth0", "192.0.2.1"), link("eth0:1", "192.0.2.2"), link("eth1.7", "192.0.2.3")];
  expect(ownLinks({ addresses: ["192.0.2.2"] }, { interfaces })).toEqual(["eth0"]);
  expect(ownLinks({ addresses: ["192.0.2.1", "192.0.2.2", "192.0.2.3"] }, { interfaces })).toEqual(["eth0", "eth1.7"]);
});
