import { describe, expect, test } from "vitest";
import type { NetworkInterface } from "../../../../src/core/host/host.ts";
import { changeNode } from "../../../../src/core/node/spec.ts";
import { homeOf, missingAddress, newAddress } from "../../../../src/subsystems/address/choose-new-address.ts";
import { movedInput } from "../../../../src/subsystems/address/prepare.ts";
import { aBootstrapInput } from "../../../support/bootstrap-input.ts";

const nic = (name: string, ...addresses: string[]): NetworkInterface => ({
  name,
  addresses: addresses.map((address) => ({
    address,
    family: address.includes(":") ? (6 as const) : (4 as const),
    prefix: 24,
    internal: name === "lo",
  })),
});
const loopback = nic("lo", "127.0.0.1");
/** A node with the address 192.0.2.10. */
const before = aBootstrapInput({ kubernetes: true });
const host = (...interfaces: NetworkInterface[]) => ({
  hostname: before.spec.hostname,
  interfaces: () => [loopback, ...interfaces],
});

describe("a new address", () => {
  test("changes only the addresses of the node record", () => {
    const after = movedInput(before, "198.51.100.7", host(nic("eth0", "198.51.100.7")));
    expect(after).toEqual(changeNode(before, { addresses: ["198.51.100.7"], k8sdAddress: "198.51.100.7:6400" }));
  });

  test.each([
    ["198.51.100.7:7000", "198.51.100.7:7000", ["198.51.100.7", "2001:db8::7"]],
    ["198.51.100.0/24", "198.51.100.7:6400", ["198.51.100.7", "2001:db8::7"]],
    ["2001:db8::7", "[2001:db8::7]:6400", ["2001:db8::7", "198.51.100.7"]],
    ["[2001:db8::7]:7000", "[2001:db8::7]:7000", ["2001:db8::7", "198.51.100.7"]],
  ])("%s results in %s, and in the other IP family's address of the interface", (text, k8sdAddress, addresses) => {
    const after = movedInput(before, text, host(nic("eth0", "198.51.100.7", "2001:db8::7")));
    expect(after?.spec).toMatchObject({ k8sdAddress, addresses });
  });

  test("keeps another port than the default", () => {
    const odd = changeNode(before, { k8sdAddress: "192.0.2.10:7777" });
    const after = movedInput(odd, "198.51.100.7", host(nic("eth0", "198.51.100.7")));
    expect(after?.spec.k8sdAddress).toBe("198.51.100.7:7777");
  });

  test("needs no change when the node has it already, unless the host was renamed", () => {
    const same = host(nic("eth0", "192.0.2.10"));
    expect(movedInput(before, "192.0.2.10", same)).toBeUndefined();
    expect(movedInput(before, "192.0.2.10", { ...same, hostname: "renamed" })?.spec).toMatchObject({
      name: "n1",
      hostname: "renamed",
      addresses: ["192.0.2.10"],
    });
  });

  test("is rejected when no interface has it", () => {
    expect(() => movedInput(before, "203.0.113.1", host(nic("eth0", "198.51.100.7")))).toThrow(/no network interface/);
  });
});

describe("the address after a start", () => {
  const wide = nic("eth1", "203.0.113.5");
  const out = nic("eth0", "198.51.100.7", "2001:db8::7");
  const vpn = { ...nic("wg0", "10.66.0.2"), virtual: "tunnel" as const };
  const bridge = { ...nic("br-4f1c", "172.18.0.1"), virtual: "bridge" as const };

  test.each<[string, NetworkInterface[], string[], unknown]>([
    ["stays the same while the interface has it", [nic("eth0", "192.0.2.10"), wide], ["eth1"], undefined],
    ["stays the same without another address of this IP family", [nic("eth0", "2001:db8::7")], ["eth0"], undefined],
    [
      "changes to that of the default route's interface",
      [wide, out],
      ["eth0"],
      { address: "198.51.100.7", certain: true },
    ],
    ["stays the same without a default route", [wide], [], undefined],
    ["is never that of a bridge for Pods", [nic("cni0", "10.1.0.1")], ["cni0"], undefined],
    ["is never that of a VPN, also with the default route", [vpn, bridge], ["wg0"], undefined],
  ])("%s, on a node of an earlier version", (_name, interfaces, routes, found) => {
    expect(newAddress(before, [loopback, ...interfaces], routes)).toEqual(found);
  });

  const home = { nic: "eth0", addresses: ["192.0.2.10/24"] };
  test.each<[string, NetworkInterface[], string[], unknown]>([
    ["follows a new DHCP lease", [nic("eth0", "192.0.2.77")], ["eth0"], { address: "192.0.2.77", certain: true }],
    ["changes to another network, but not reliably", [out], ["eth0"], { address: "198.51.100.7", certain: false }],
    [
      "is the one in the same network if there are several",
      [nic("eth0", "10.0.2.15", "192.0.2.77")],
      ["eth0"],
      { address: "192.0.2.77", certain: true },
    ],
    ["is never that of another interface", [nic("eth0"), wide, vpn, bridge], ["eth1"], undefined],
  ])("%s", (_name, interfaces, routes, found) => {
    expect(newAddress({ ...before, home }, [loopback, ...interfaces], routes)).toEqual(found);
  });

  test("is never a virtual IP that moves between machines", () => {
    const shared = { address: "192.0.2.200", family: 4 as const, prefix: 32, internal: false };
    const eth0 = { name: "eth0", addresses: [shared] };
    expect(newAddress({ ...before, home }, [loopback, eth0], ["eth0"])).toBeUndefined();
    const single = { nic: "eth0", addresses: ["192.0.2.10/32"] };
    expect(newAddress({ ...before, home: single }, [loopback, eth0], ["eth0"])?.address).toBe("192.0.2.200");
  });

  test("follows a VPN that an administrator chose", () => {
    const inVpn = {
      ...changeNode(before, { addresses: ["10.66.0.9"] }),
      home: { nic: "wg0", addresses: ["10.66.0.9/24"] },
    };
    expect(newAddress(inVpn, [loopback, out, vpn], ["eth0"])).toEqual({ address: "10.66.0.2", certain: false });
  });

  test("returns to the one that an administrator chose", () => {
    const moved = { ...changeNode(before, { addresses: ["192.0.2.77"] }), home };
    expect(newAddress(moved, [nic("eth0", "192.0.2.77")], [])).toBeUndefined();
    expect(newAddress(moved, [nic("eth0", "192.0.2.77", "192.0.2.10")], [])).toEqual({
      address: "192.0.2.10",
      certain: true,
      returns: true,
    });
  });

  test("is reported as missing, with those that the machine has", () => {
    expect(missingAddress({ ...before, home }, [loopback, nic("eth0", "192.0.2.10")])).toBeUndefined();
    expect(missingAddress({ ...before, home }, [loopback, nic("eth0"), wide, vpn, bridge])).toBe(
      "the interface eth0 does not have the node's address 192.0.2.10, and k8sd waits for it. If it changed for good, run 'k8s set-address ADDRESS'; this machine has 203.0.113.5 (eth1)",
    );
  });

  test("is reported with --peer on a worker, whose control planes may have moved too", () => {
    const spec = { ...before.spec, role: "worker" } as const;
    expect(missingAddress({ spec, home }, [loopback])).toContain("add '--peer NAME=ADDRESS'");
  });

  test("is recorded with its interface", () => {
    const dual = nic("eth0", "fe80::1", "192.0.2.10", "2001:db8::10");
    expect(homeOf(["192.0.2.10", "2001:db8::10"], [loopback, wide, dual])).toEqual({
      nic: "eth0",
      addresses: ["192.0.2.10/24", "2001:db8::10/24"],
    });
    expect(homeOf(["192.0.2.10"], [loopback, wide])).toBeUndefined();
    expect(homeOf(["127.0.0.1"], [loopback])).toBeUndefined();
  });
});

describe("the addresses of a dual-stack node after a start", () => {
  const dual = changeNode(before, { addresses: ["192.0.2.10", "2001:db8::10"] });
  const look = (...addresses: string[]) => newAddress(dual, [loopback, nic("eth0", ...addresses)], ["eth0"]);

  test("stay the same while the interface has both", () => {
    expect(look("192.0.2.10", "2001:db8::10")).toBeUndefined();
    expect(look("192.0.2.10", "2001:db8::99", "2001:db8::10")).toBeUndefined();
  });

  test("change in one IP family, which is only removed after a longer absence", () => {
    expect(look("192.0.2.10", "2001:db8::99")).toEqual({ address: "192.0.2.10", certain: true });
    const moved = movedInput(dual, "192.0.2.10", host(nic("eth0", "192.0.2.10", "2001:db8::99")));
    expect(moved?.spec).toMatchObject({
      k8sdAddress: "192.0.2.10:6400",
      addresses: ["192.0.2.10", "2001:db8::99"],
    });
    expect(look("192.0.2.10")).toEqual({ address: "192.0.2.10", certain: false });
    const home = { nic: "eth0", addresses: ["192.0.2.10/24", "2001:db8::10/64"] };
    const single = { ...changeNode(dual, { addresses: ["192.0.2.10"] }), home };
    const back = [loopback, nic("eth0", "192.0.2.10", "2001:db8::10")];
    expect(newAddress(single, back, [])).toEqual({ address: "192.0.2.10", certain: true });
    expect(movedInput(dual, "192.0.2.10", host(nic("eth0", "192.0.2.10")))?.spec.addresses).toEqual(["192.0.2.10"]);
  });

  test("change in both IP families and keep their order", () => {
    expect(look("198.51.100.7", "2001:db8::99")).toEqual({ address: "198.51.100.7", certain: true });
    const moved = movedInput(dual, "198.51.100.7", host(nic("eth0", "2001:db8::99", "198.51.100.7")));
    expect(moved?.spec.addresses).toEqual(["198.51.100.7", "2001:db8::99"]);
  });

  test("are swapped when the user requests the other IP family", () => {
    const moved = movedInput(dual, "2001:db8::10", host(nic("eth0", "192.0.2.10", "2001:db8::10")));
    expect(moved?.spec).toMatchObject({
      k8sdAddress: "[2001:db8::10]:6400",
      addresses: ["2001:db8::10", "192.0.2.10"],
    });
  });
});
