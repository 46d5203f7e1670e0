import ipaddr from "ipaddr.js";
import { AppError } from "./app-error.ts";

export interface Ip {
  readonly family: 4 | 6;
  readonly value: bigint;
}

export interface Cidr {
  readonly family: 4 | 6;
  readonly prefix: number;
  readonly first: bigint;
  readonly last: bigint;
  readonly text: string;
}

/** Six groups of four digits, then an IPv4 address. */
const longestText = 45;
const bitsOf = { 4: 32, 6: 128 } as const;

/** Converts IPv4-mapped IPv6 addresses to IPv4, because dual-stack sockets report IPv4 clients that way. */
function read(text: string): ipaddr.IPv4 | ipaddr.IPv6 | undefined {
  // ipaddr.js also accepts octal, hexadecimal and shortened numbers, which programs interpret differently.
  const dotted = text.slice(text.lastIndexOf(":") + 1);
  if (
    text.length > longestText ||
    text.includes("%") ||
    (dotted.includes(".") && !ipaddr.IPv4.isValidFourPartDecimal(dotted))
  )
    return undefined;
  if (dotted === text && !text.includes(".")) return undefined;
  // ipaddr.js reads "::1.2.3.4" as "::ffff:1.2.3.4", unless there is a number before the colons.
  const spelled = text.startsWith("::") && text.includes(".") ? `0${text}` : text;
  return ipaddr.isValid(spelled) ? ipaddr.process(spelled) : undefined;
}

/** Parses an IP address without brackets and zone. Returns undefined for any other text. */
export function parseIp(text: string): Ip | undefined {
  const address = read(text);
  if (address === undefined) return undefined;
  return { family: address.kind() === "ipv4" ? 4 : 6, value: numberOf(address.toByteArray()) };
}

export function isIp(text: string): boolean {
  return read(text) !== undefined;
}

/** Tells the family of a valid address or CIDR from its text. */
export function isIpv6(addressOrCidr: string): boolean {
  return addressOrCidr.includes(":");
}

/** Returns the canonical form of an address for comparisons. Removes the zone, which has a meaning only on one machine. */
export function normalizeIp(text: string): string {
  const address = read(withoutZone(text));
  if (address !== undefined) return address.toString();
  throw new AppError("invalid", `cannot use ${JSON.stringify(text)}: it is not an IP address`);
}

/** Parses the remote address of a socket, which may have a zone. */
export function parseSource(source: string): Ip | undefined {
  return parseIp(withoutZone(source));
}

export function formatIp({ family, value }: Ip): string {
  return ipaddr.fromByteArray(bytesOf(value, bitsOf[family] / 8)).toString();
}

/** Returns the 4 or 16 bytes of an address. */
export function ipBytes(text: string): Buffer {
  return Buffer.from(ipaddr.parse(normalizeIp(text)).toByteArray());
}

export function ipText(bytes: Buffer): string {
  if (bytes.length !== 4 && bytes.length !== 16) throw new RangeError("an IP address has 4 or 16 bytes");
  return normalizeIp(ipaddr.fromByteArray([...bytes]).toString());
}

/** True for loopback addresses and for `localhost`. */
export function isLoopback(host: string): boolean {
  const ip = parseIp(host);
  return host === "localhost" || (ip !== undefined && loopback.some((cidr) => contains(cidr, ip)));
}

export function parseCidr(text: string): Cidr | undefined {
  const [address = "", length = "", ...rest] = text.split("/");
  const ip = parseIp(address);
  if (ip === undefined || rest.length > 0 || !/^(0|[1-9]\d{0,2})$/.test(length)) return undefined;
  const hostBits = (isIpv6(address) ? bitsOf[6] : bitsOf[4]) - Number(length);
  const prefix = bitsOf[ip.family] - hostBits;
  if (hostBits < 0 || prefix < 0) return undefined;
  const size = 1n << BigInt(hostBits);
  const first = (ip.value / size) * size;
  return { family: ip.family, prefix, first, last: first + size - 1n, text };
}

/** Parses CIDRs separated by commas. `cidr` is undefined for invalid parts. */
export function parseCidrs(text: string): readonly { readonly text: string; readonly cidr: Cidr | undefined }[] {
  return text.split(",").map((part) => ({ text: part.trim(), cidr: parseCidr(part.trim()) }));
}

/** Parses CIDRs separated by commas and leaves invalid parts out. */
export function validCidrs(text: string): readonly Cidr[] {
  return parseCidrs(text).flatMap(({ cidr }) => cidr ?? []);
}

export function contains(cidr: Pick<Cidr, "family" | "first" | "last">, ip: Ip): boolean {
  return cidr.family === ip.family && cidr.first <= ip.value && ip.value <= cidr.last;
}

export function overlap(
  a: Pick<Cidr, "family" | "first" | "last">,
  b: Pick<Cidr, "family" | "first" | "last">,
): boolean {
  return a.family === b.family && a.first <= b.last && b.first <= a.last;
}

const loopback = ["127.0.0.0/8", "::1/128"].flatMap((text) => parseCidr(text) ?? []);

function withoutZone(text: string): string {
  return text.split("%", 1)[0] ?? "";
}

function numberOf(bytes: readonly number[]): bigint {
  return bytes.reduce((value, byte) => (value << 8n) | BigInt(byte), 0n);
}

function bytesOf(value: bigint, length: number): number[] {
  return Array.from({ length }, (_, index) => Number((value >> BigInt(8 * (length - 1 - index))) & 0xffn));
}
