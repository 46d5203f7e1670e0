import { existsSync, readdirSync, readFileSync } from "node:fs";
import { networkInterfaces } from "node:os";
import { join } from "node:path";
import { ipText } from "@k8sd/lib/ip.ts";
import type { NetworkInterface } from "./host.ts";

/** Where the kernel describes the network of this process. Tests have files of their own. */
export interface KernelFiles {
  readonly sys: string;
  readonly proc: string;
}

const kernel: KernelFiles = { sys: "/sys/class/net", proc: "/proc/net" };

export function readInterfaces(): readonly NetworkInterface[] {
  const temporary = temporaryAddresses(kernel);
  return Object.entries(networkInterfaces()).map(([name, addresses]) => ({
    name,
    // Looked up only where an address is chosen: a node with many Pods has many interfaces.
    get virtual() {
      return virtualKind(name, kernel);
    },
    addresses: (addresses ?? [])
      .map(({ address, family, cidr, internal }) => ({
        address,
        family: family === "IPv4" ? (4 as const) : (6 as const),
        prefix: cidr === null ? (family === "IPv4" ? 32 : 128) : Number(cidr.slice(cidr.indexOf("/") + 1)),
        internal,
        temporary: temporary.has(address),
      }))
      // The kernel lists temporary IPv6 addresses first, and each of them is gone after a day.
      .sort((a, b) => Number(a.temporary) - Number(b.temporary)),
  }));
}

/** The device "eth0" of an address with the label "eth0:1", which Node.js reports as the name of an interface. */
export function deviceOf(name: string): string {
  return name.replace(/:.*/, "");
}

/** Hardware types of interfaces with a link layer: Ethernet, InfiniBand, loopback, and "void" of old containers. */
const linkTypes = ["1", "32", "772", "65535"];
const tunnelKinds = ["vxlan", "geneve", "wireguard", "gretap", "ppp"];

/**
 * Recognises bridges of containers and virtual machines, and tunnels, by what the kernel says of them. A bridge that
 * connects the machine itself to its network is like any other interface.
 */
export function virtualKind(name: string, { sys, proc }: KernelFiles): NetworkInterface["virtual"] {
  const at = (...parts: string[]) => join(sys, name, ...parts);
  if (existsSync(at("device"))) return undefined;
  if (existsSync(at("bridge"))) {
    const ports = entries(at("brif"));
    return ports.some((port) => isUplink(join(sys, port))) || hasDefaultRoute(name, proc) ? undefined : "bridge";
  }
  const kind = /^DEVTYPE=(.*)$/m.exec(textOf(at("uevent")))?.[1] ?? "";
  const type = textOf(at("type")).trim();
  const isTunnel =
    existsSync(at("tun_flags")) || tunnelKinds.includes(kind) || (type !== "" && !linkTypes.includes(type));
  return isTunnel ? "tunnel" : undefined;
}

/** True for hardware, and for VLANs, bonds and teams over it. */
function isUplink(path: string): boolean {
  return existsSync(join(path, "device")) || entries(path).some((entry) => entry.startsWith("lower_"));
}

function hasDefaultRoute(name: string, proc: string): boolean {
  const rows = (file: string) =>
    textOf(join(proc, file))
      .split("\n")
      .map((line) => line.trim().split(/\s+/));
  return (
    rows("route").some(([dev, to, , , , , , mask]) => dev === name && to === "00000000" && mask === "00000000") ||
    rows("ipv6_route").some((row) => row.at(-1) === name && /^0+$/.test(row[0] ?? "") && row[1] === "00")
  );
}

const temporaryFlag = 0x01;

/** The addresses that privacy extensions replace each day. */
export function temporaryAddresses({ proc }: Pick<KernelFiles, "proc">): ReadonlySet<string> {
  const lines = textOf(join(proc, "if_inet6")).split("\n");
  return new Set(
    lines.flatMap((line) => {
      const [digits = "", , , , flags = "0"] = line.trim().split(/\s+/);
      if ((Number.parseInt(flags, 16) & temporaryFlag) === 0) return [];
      return [ipText(Buffer.from(digits, "hex"))];
    }),
  );
}

function textOf(path: string): string {
  try {
    return readFileSync(path, "utf8");
  } catch {
    // The interface is gone, or the kernel has no such file.
    return "";
  }
}

function entries(path: string): readonly string[] {
  try {
    return readdirSync(path);
  } catch {
    return [];
  }
}
