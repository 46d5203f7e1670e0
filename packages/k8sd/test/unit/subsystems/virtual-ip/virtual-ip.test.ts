import { describe, expect, test } from "vitest";
import { nodeIps } from "../../../../src/core/config/choose-node-address.ts";
import type { NetworkInterface } from "../../../../src/core/host/host.ts";
import { withoutVirtualIp } from "../../../../src/core/host/virtual-ip.ts";
import { holdersNotice } from "../../../../src/subsystems/virtual-ip/check-holders.ts";
import { placeAddress } from "../../../../src/subsystems/virtual-ip/place-address.ts";

const nic = (name: string, ...cidrs: string[]): NetworkInterface => ({
  name,
  addresses: cidrs.map((cidr) => {
    const [address = "", prefix] = cidr.split("/");
    return { address, prefix: Number(prefix), family: address.includes(":") ? 6 : 4, internal: false };
  }),
});

describe("placeAddress", () => {
  const interfaces = [nic("eth0", "192.168.1.5/24"), nic("bond0:1", "10.0.0.5/24", "fd00::5/64")];
  const place = (address: string) => placeAddress(address, ["10.0.0.5", "fd00::5"], interfaces);

  test("takes the device and the node's address of the same family", () => {
    expect(place("10.0.0.9")).toMatchObject({ device: "bond0", source: "10.0.0.5" });
    expect(place("fd00::9")).toMatchObject({ device: "bond0", source: "fd00::5" });
  });

  test.each(["10.0.0.0", "10.0.0.255", "192.168.1.9", "fd01::9"])("rejects %s", (address) => {
    expect(place(address)).toMatchObject({ reason: expect.stringContaining("is no host address in its network") });
  });
});

test("a dual-stack node does not take the virtual IP as its second address", () => {
  const placement = { address: "fd00::9", device: "eth0", source: "fd00::5" };
  const interfaces = withoutVirtualIp([nic("eth0", "10.0.0.5/24", "fd00::9/128", "fd00::5/64")], placement);
  expect(nodeIps("10.0.0.5", interfaces)).toEqual(["10.0.0.5", "fd00::5"]);
});

describe("holdersNotice", () => {
  const holder = { name: "a", answer: { holds: true } };
  const standby = { name: "b", answer: { holds: false } };
  const silent = { name: "c" };
  const unable = { name: "d", answer: { holds: false, problem: "d lacks keepalived" } };

  test.each([
    [[holder, standby, silent], undefined],
    [[standby, silent], "NoHolder"],
    [[holder, { ...holder, name: "b" }], "SeveralHolders"],
    [[holder, unable], "CannotHold"],
    [[unable, holder], undefined],
  ])("judges %j as %s", (answers, reason) => expect(holdersNotice("10.0.0.9", answers)?.reason).toBe(reason));
});
