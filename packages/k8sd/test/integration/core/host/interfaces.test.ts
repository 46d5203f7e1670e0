import { mkdir, mkdtemp, rm, writeFile } from "node:fs/promises";
import { tmpdir } from "node:os";
import { dirname, join } from "node:path";
import { afterEach, beforeEach, describe, expect, test } from "vitest";
import { temporaryAddresses, virtualKind } from "../../../../src/core/host/interfaces.ts";

let root: string;
beforeEach(async () => {
  root = await mkdtemp(join(tmpdir(), "k8sd-net-"));
});
afterEach(() => rm(root, { recursive: true, force: true }));

/** Files as the kernel has them below /sys/class/net and /proc/net. */
async function kernel(files: Readonly<Record<string, string>>) {
  for (const [name, content] of Object.entries(files)) {
    await mkdir(dirname(join(root, name)), { recursive: true });
    await writeFile(join(root, name), content);
  }
  return { sys: join(root, "sys"), proc: join(root, "proc") };
}

const ethernet = { "sys/x/type": "1\n", "sys/x/uevent": "INTERFACE=x\n" };
const bridge = { "sys/x/type": "1\n", "sys/x/uevent": "DEVTYPE=bridge\n", "sys/x/bridge/bridge_id": "8000\n" };
const routeHeader = "Iface\tDestination\tGateway\tFlags\tRefCnt\tUse\tMetric\tMask\n";

describe("the kind of an interface", () => {
  test.each<[string, Record<string, string>, string | undefined]>([
    ["a network card", { ...ethernet, "sys/x/device/vendor": "" }, undefined],
    ["a cellular modem", { "sys/x/type": "519\n", "sys/x/device/vendor": "" }, undefined],
    ["the interface of a container", ethernet, undefined],
    ["a VLAN", { ...ethernet, "sys/x/uevent": "DEVTYPE=vlan\n" }, undefined],
    ["WireGuard", { "sys/x/type": "65534\n", "sys/x/uevent": "DEVTYPE=wireguard\n" }, "tunnel"],
    ["a VPN with an interface of its own", { "sys/x/type": "65534\n", "sys/x/tun_flags": "0x1001\n" }, "tunnel"],
    ["a VPN that looks like Ethernet", { ...ethernet, "sys/x/tun_flags": "0x1002\n" }, "tunnel"],
    ["VXLAN", { ...ethernet, "sys/x/uevent": "DEVTYPE=vxlan\n" }, "tunnel"],
    ["IP in IP", { "sys/x/type": "768\n" }, "tunnel"],
    ["a bridge without ports", bridge, "bridge"],
    ["a bridge of containers", { ...bridge, "sys/x/brif/veth1/state": "3\n", "sys/veth1/type": "1\n" }, "bridge"],
    ["a bridge over a card", { ...bridge, "sys/x/brif/p/state": "3\n", "sys/p/device/vendor": "" }, undefined],
    ["a bridge over a bond", { ...bridge, "sys/x/brif/p/state": "3\n", "sys/p/lower_eth0/type": "1" }, undefined],
    [
      "a bridge with the default route",
      { ...bridge, "proc/route": `${routeHeader}x\t00000000\t010200C0\t0003\t0\t0\t0\t00000000\t0\t0\t0\n` },
      undefined,
    ],
    [
      "a bridge with another route",
      { ...bridge, "proc/route": `${routeHeader}x\t000012AC\t00000000\t0001\t0\t0\t0\t0000FFFF\t0\t0\t0\n` },
      "bridge",
    ],
  ])("%s", async (_name, files, expected) => {
    expect(virtualKind("x", await kernel(files))).toBe(expected);
  });
});

test("finds the IPv6 addresses that privacy extensions replace", async () => {
  const files = await kernel({
    "proc/if_inet6": [
      "fd770000000000000000000000000005 02 40 00 80     eth0",
      "fd7700000000000049c2a1b2c3d4e5f6 02 40 00 01     eth0",
      "",
    ].join("\n"),
  });
  expect([...temporaryAddresses(files)]).toEqual(["fd77::49c2:a1b2:c3d4:e5f6"]);
});
