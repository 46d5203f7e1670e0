import { hostPort, isPort } from "@k8sd/lib/address.ts";
import { AppError } from "@k8sd/lib/app-error.ts";
import { type Cidr, contains, type Ip, normalizeIp, parseCidr, parseIp } from "@k8sd/lib/ip.ts";
import type { NetworkInterface } from "../host/host.ts";

export const defaultPort = 6400;

export interface NodeAddress {
  readonly ip: string;
  readonly port: number;
  /** `ip:port`, IPv6 in brackets. */
  readonly text: string;
}

/** Interfaces of container runtimes, which never have a node's address. */
const containerInterfaces = /^(cni|veth|docker|podman|cilium|lxc[^a-z]|flannel|k8sd-|kube-|virbr)/;

/**
 * Reads `--address`: ``, `10.0.0.5`, `10.0.0.0/24`, `10.0.0.5:2380`, `:2380`, `2001:db8::/32`, `[2001:db8::/32]:8080`.
 * A CIDR selects this host's address in it, and an empty text the host's first usable address.
 * @param preferred taken for an empty text when it is usable
 */
export function parseAddress(
  text: string,
  interfaces: readonly NetworkInterface[],
  preferred?: string | undefined,
): NodeAddress {
  const { host, port } = splitAddress(text);
  if (host === "") {
    const candidates = usableAddresses(interfaces);
    const first = candidates.find(({ address }) => address === preferred) ?? candidates[0];
    if (first === undefined) throw noUsableAddress(interfaces);
    return nodeAddress(first.address, port);
  }
  if (host.includes("/")) return nodeAddress(matching(host, interfaces), port);
  if (parseIp(host) === undefined) throw noAddress(`failed to parse node IP address ${JSON.stringify(host)}`);
  // Normalized, because addresses are compared as text and IPv6 has several notations.
  return nodeAddress(normalizeIp(host), port);
}

/** Returns the node's address and the first address of the other IP family on the same interface. */
export function nodeIps(ip: string, interfaces: readonly NetworkInterface[]): readonly string[] {
  const wanted = parseIp(ip);
  const same = (other: Ip | undefined) => other?.value === wanted?.value && other?.family === wanted?.family;
  const owner = interfaces.find(({ addresses }) => addresses.some(({ address }) => same(parseIp(address))));
  if (wanted === undefined || owner === undefined) {
    throw new AppError("invalid", `cannot use address ${ip}: no network interface of this host has it`, {
      field: "address",
      remedy:
        "Use the IP address of a network interface of this host. For an address that a router or cloud translates to it, use --public-address.",
    });
  }
  const other = owner.addresses.find(({ address, family }) => family !== wanted.family && isGlobal(parseIp(address)));
  return other === undefined ? [ip] : [ip, other.address];
}

/** Splits off the port. The rest may be an address, a CIDR or empty. */
function splitAddress(text: string): { host: string; port: number } {
  const bracketed = /^\[([^\]]*)\](?::(.*))?$/.exec(text);
  if (bracketed !== null) return { host: bracketed[1] ?? "", port: parsePort(bracketed[2]) };
  const colons = text.split(":").length - 1;
  // More than one colon without brackets is a bare IPv6 address or CIDR.
  if (colons !== 1) return { host: text, port: defaultPort };
  const [host = "", port] = text.split(":");
  return { host, port: parsePort(port) };
}

function parsePort(text: string | undefined): number {
  if (text === undefined) return defaultPort;
  const port = /^-?\d{1,10}$/.test(text) ? Number(text) : Number.NaN;
  // Port 0 is not allowed, because other nodes would not know the port that the kernel chooses.
  if (isPort(port)) return port;
  throw new AppError("invalid", `invalid port number ${text === "" ? '""' : text}`, {
    field: "address",
    remedy: "Use a port between 1 and 65535.",
  });
}

function matching(cidrText: string, interfaces: readonly NetworkInterface[]): string {
  const cidr: Cidr | undefined = parseCidr(cidrText);
  const inside = interfaces
    .flatMap(({ addresses }) => addresses)
    .find(({ address, internal }) => {
      const ip = parseIp(address);
      return cidr !== undefined && ip !== undefined && !internal && contains(cidr, ip);
    });
  if (inside === undefined) throw noAddress(`could not find a matching address for CIDR ${JSON.stringify(cidrText)}`);
  return inside.address;
}

/** Addresses that a node may take by itself. */
export function usableAddresses(interfaces: readonly NetworkInterface[]): readonly OwnAddress[] {
  return globalAddresses(interfaces.filter((nic) => !containerInterfaces.test(nic.name) && nic.virtual === undefined));
}

/** An address of this machine and the name of its interface. */
export interface OwnAddress {
  readonly address: string;
  readonly family: 4 | 6;
  readonly prefix: number;
  readonly nic: string;
}

/** All addresses that other machines may reach, in the order of the interfaces. */
export function globalAddresses(interfaces: readonly NetworkInterface[]): readonly OwnAddress[] {
  return interfaces.flatMap(({ name, addresses }) =>
    addresses.flatMap(({ address, family, prefix, internal }) =>
      !internal && isGlobal(parseIp(address)) ? [{ address, family, prefix, nic: name }] : [],
    ),
  );
}

/**
 * Says which address the node took by itself, and how to choose another one.
 * @param text the value of `--address`
 * @returns nothing when the user chose, or when there is no other address
 */
export function choiceNotes(text: string, taken: string, interfaces: readonly NetworkInterface[]): readonly string[] {
  const family = parseIp(taken)?.family;
  const others = usableAddresses(interfaces).filter((own) => own.family === family && own.address !== taken);
  if (splitAddress(text).host !== "" || others.length === 0) return [];
  const list = others.map(({ address, nic }) => `${address} (${nic})`).join(", ");
  return [
    `the node's address is ${taken}; this machine also has ${list}: choose with --address, or later with 'k8s set-address'`,
  ];
}

const linkLocal = [parseCidr("169.254.0.0/16"), parseCidr("fe80::/10"), parseCidr("127.0.0.0/8"), parseCidr("::1/128")];

function isGlobal(ip: Ip | undefined): boolean {
  return ip !== undefined && !linkLocal.some((cidr) => cidr !== undefined && contains(cidr, ip));
}

function nodeAddress(ip: string, port: number): NodeAddress {
  return { ip, port, text: hostPort(ip, port) };
}

function noUsableAddress(interfaces: readonly NetworkInterface[]): AppError {
  const message = "could not find a usable address on any network interface";
  const [first, ...others] = globalAddresses(interfaces);
  if (first === undefined) return noAddress(message);
  const list = [first, ...others].map(({ address, nic }) => `${address} (${nic})`).join(", ");
  return new AppError("invalid", `${message}: those of bridges and tunnels are not taken by themselves`, {
    field: "address",
    remedy: `Connect the machine to its network, or choose one of these with --address: ${list}.`,
  });
}

function noAddress(message: string): AppError {
  return new AppError("invalid", message, {
    field: "address",
    remedy: "Use the IP address of a network interface of this host.",
  });
}
