import { createHash } from "node:crypto";
import { contains, parseCidr, parseIp } from "@k8sd/lib/ip.ts";
import type { Host } from "../../../core/host/host.ts";
import { setOffloads } from "./offloads.ts";
import { routeProtocol } from "./route-protocol.ts";
import { wireguardLink, wireguardPort } from "./wireguard.ts";

export type Family = "-4" | "-6";

/** The interface of all tunnels, one for each IP family. */
export const tunnelLinks = { "-4": "k8sd-vxlan4", "-6": "k8sd-vxlan6" } as const;

/** Separates these tunnels from those of other programs on the same port. */
const networkId = "107";
/** Headers of VXLAN and of the packet around it. */
const overhead = { "-4": 50, "-6": 70 } as const;
const defaultMtu = 1500;

/** How packets of Pods get to another node. */
export interface Path {
  /** The interface to send them through, when the machine's own choice would lose them. */
  readonly link?: string;
  /** Packet size of the interface that would carry a tunnel. */
  readonly mtu: number;
  /** True for a node in another network, which needs a tunnel. */
  readonly isRemote: boolean;
}

/** A VPN such as WireGuard delivers only packets with the addresses of its members. */
const isVpn = (link: string): boolean => /[<,]NOARP[,>]/.test(link);

/** Finds out whether another node is on a link of this machine, which then delivers packets of Pods too, or needs a tunnel. */
export async function pathTo(
  address: string,
  own: string,
  family: Family,
  host: Pick<Host, "run">,
  signal: AbortSignal,
): Promise<Path> {
  const noRoute = 2;
  const ip = async (...argv: string[]): Promise<string> =>
    (await host.run(["ip", ...argv], { signal, okExitCodes: [noRoute] })).stdout;
  const way = await ip(family, "route", "get", address);
  const name = /\bdev (\S+)/.exec(way)?.[1];
  if (name === undefined) return { mtu: defaultMtu, isRemote: false };
  const link = await ip("-oneline", "link", "show", "dev", name);
  const mtu = Number(/ mtu (\d+)/.exec(link)?.[1] ?? defaultMtu);
  if (!/ via /.test(way) && !isVpn(link)) return { mtu, isRemote: false };
  // A VPN may also have a route to the nodes' own network. Both nodes must choose the same way, or answers are lost.
  const [, near, range = ""] =
    /^\d+: (\S+) +inet6? (\S+)/.exec(await ip(family, "-oneline", "address", "show", "to", own)) ?? [];
  const [cidr, target] = [parseCidr(range), parseIp(address)];
  if (near !== undefined && near !== name && cidr && target && contains(cidr, target)) {
    if (!isVpn(await ip("-oneline", "link", "show", "dev", near))) return { link: near, mtu, isRemote: false };
  }
  return { mtu, isRemote: true };
}

/** Derived from the node's address, so that the nodes need not tell each other. The second digit marks a local address. */
export function hardwareAddress(address: string): string {
  const digits = createHash("sha256").update(address).digest("hex").slice(0, 10);
  return `02:${digits.match(/../g)?.join(":")}`;
}

export interface TunnelEnd {
  readonly family: Family;
  /** Address of this node. */
  readonly address: string;
  /** Range of this node's Pods. */
  readonly podCidr: string;
  readonly port: number;
  readonly mtu: number;
  /** Of a new interface. One that exists keeps what the probe or an administrator chose. */
  readonly offloads: boolean;
}

/** Creates the interface, or corrects the one that exists. */
export async function ensureTunnelLink(end: TunnelEnd, host: Pick<Host, "run">, signal: AbortSignal): Promise<void> {
  const { family, address, podCidr, port } = end;
  const name = tunnelLinks[family];
  // Linux has no IPv6 on an interface with smaller packets; it splits those around them.
  const mtu = String(Math.max(end.mtu - overhead[family], 1280));
  const ip = (...argv: string[]) => host.run(["ip", ...argv], { signal, okExitCodes: [] });
  const missing = 1;
  const show = ["ip", "-details", "-oneline", "link", "show", "dev", name];
  const { stdout: link } = await host.run(show, { signal, okExitCodes: [missing] });
  const isOurs = link.includes(` local ${address} `) && link.includes(` dstport ${port} `);
  if (!isOurs) {
    if (link !== "") await ip("link", "delete", name);
    await ip(
      ...["link", "add", name, "address", hardwareAddress(address), "mtu", mtu],
      ...["type", "vxlan", "id", networkId, "local", address, "dstport", String(port), "nolearning"],
    );
    // Without ethtool the tunnel may still work, and the probe asks for the program if it does not.
    if (!end.offloads) await setOffloads(name, "off", host, signal).catch(() => signal.throwIfAborted());
  } else if (!link.includes(` mtu ${mtu} `)) {
    await ip("link", "set", "dev", name, "mtu", mtu);
  }
  // Packets of the node itself need an address to which the other node's Pods answer through the tunnel. No Pod has the first one.
  const [first = ""] = podCidr.split("/");
  const own = family === "-4" ? [`${first}/32`] : [`${first}/128`, "nodad"];
  await ip(family, "address", "replace", ...own, "dev", name);
  await ip("link", "set", "dev", name, "up");
}

export async function removeTunnelLink(family: Family, host: Pick<Host, "run">, signal: AbortSignal): Promise<void> {
  await host.run(["ip", "link", "delete", tunnelLinks[family]], { signal, okExitCodes: [1] });
}

/** Tells the kernel where the other end of a tunnel is. */
export async function addTunnelPeer(
  address: string,
  family: Family,
  host: Pick<Host, "run">,
  signal: AbortSignal,
): Promise<void> {
  const name = tunnelLinks[family];
  const hardware = hardwareAddress(address);
  const neighbour = ["neigh", "replace", address, "lladdr", hardware, "dev", name, "nud", "permanent"];
  await host.run(["ip", family, ...neighbour], { signal });
  await host.run(["bridge", "fdb", "replace", hardware, "dev", name, "dst", address, "self", "permanent"], { signal });
}

export interface Tunnelled {
  /** Range of another node's Pods. */
  readonly podCidr: string;
  /** UDP port. */
  readonly port: number;
}

/** Finds the Pods that this machine reaches through tunnels. */
export async function readTunnels(host: Pick<Host, "run">, signal: AbortSignal): Promise<readonly Tunnelled[]> {
  const read = async (...argv: string[]): Promise<string> =>
    (await host.run(["ip", ...argv], { signal, okExitCodes: [1, 2] })).stdout;
  const links = await read("-details", "-oneline", "link", "show", "type", "vxlan");
  const found = (["-4", "-6"] as const).map(async (family) => {
    const name = tunnelLinks[family];
    const port = new RegExp(`^\\d+: ${name}:.* dstport (\\d+) `, "m").exec(links)?.[1];
    if (port === undefined) return [];
    const routes = await read(family, "route", "show", "dev", name);
    return [...routes.matchAll(/^(\S+) via /gm)].map(([, podCidr = ""]) => ({ podCidr, port: Number(port) }));
  });
  const encrypted = (["-4", "-6"] as const).map(async (family) => {
    const routes = await read(family, "route", "show", "dev", wireguardLink, "proto", routeProtocol);
    return [...routes.matchAll(/^(\S+) /gm)].map(([, podCidr = ""]) => ({ podCidr, port: wireguardPort }));
  });
  return (await Promise.all([...found, ...encrypted])).flat();
}
