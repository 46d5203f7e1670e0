import { parseCidr, parseIp } from "@k8sd/lib/ip.ts";
import { z } from "zod";
import { annotation } from "./annotations.ts";
import { type Problem, problem } from "./problems.ts";
import { readDocument } from "./read-document.ts";
import type { ClusterConfig } from "./types.ts";

/** A router that learns the addresses of Services. */
export interface BgpPeer {
  readonly address: string;
  readonly asn: number;
  readonly port: number;
  readonly localAsn: number;
  /** Labels of the nodes that connect to the peer; all nodes without any. */
  readonly nodeSelector: Readonly<Record<string, string>>;
}

const defaultPort = 179;
const highestAsn = 4_294_967_295;
/** MetalLB refuses higher ones. */
export const highestPeerPort = 16_384;

const peerList = z.array(
  z.strictObject({
    peerAddress: z.string().default(""),
    peerASN: z.int().default(0),
    peerPort: z.int().default(0),
    myASN: z.int().default(0),
    nodeSelector: z.record(z.string(), z.string()).default({}),
  }),
);
type ListedPeer = z.infer<typeof peerList>[number];

const labelName = /^[A-Za-z0-9]([\w.-]{0,61}[A-Za-z0-9])?$/;
const labelPrefix = /^[a-z0-9]([a-z0-9.-]{0,251}[a-z0-9])?$/;

/** The peers of the annotation, which replace the one of the typed keys. Empty unless BGP is enabled. */
export function bgpPeers({ "load-balancer": lb, annotations }: ClusterConfig): readonly BgpPeer[] {
  if (lb["bgp-mode"] !== true) return [];
  const localAsn = lb["bgp-local-asn"] ?? 0;
  const text = annotations?.[annotation.bgpPeers];
  if (text === undefined) {
    const address = hostAddress(lb["bgp-peer-address"] ?? "");
    const asn = lb["bgp-peer-asn"] ?? 0;
    if (address === undefined || asn === 0) return [];
    return [{ address, asn, port: lb["bgp-peer-port"] || defaultPort, localAsn, nodeSelector: {} }];
  }
  return (readPeers(text).peers ?? []).map((peer) => ({
    address: peer.peerAddress,
    asn: peer.peerASN,
    port: peer.peerPort || defaultPort,
    localAsn: peer.myASN || localAsn,
    nodeSelector: peer.nodeSelector,
  }));
}

/**
 * Accepts a single host's CIDR such as 10.0.0.1/32, because earlier versions documented that form. MetalLB connects to IPv4
 * routers only.
 */
export function hostAddress(text: string): string | undefined {
  const cidr = parseCidr(text);
  const isHost = cidr !== undefined && cidr.first === cidr.last;
  const address = isHost ? text.split("/", 1)[0] : text;
  return address !== undefined && parseIp(address)?.family === 4 ? address : undefined;
}

export function isAsn(value: number): boolean {
  return Number.isInteger(value) && value >= 1 && value <= highestAsn;
}

export function bgpPeerProblems({ annotations }: Pick<ClusterConfig, "annotations">): readonly Problem[] {
  const text = annotations?.[annotation.bgpPeers];
  if (text === undefined) return [];
  const { peers = [], reasons } = readPeers(text);
  const remedy =
    "Write a YAML list of peers with peerAddress (IPv4) and peerASN, and as needed peerPort, myASN, nodeSelector.";
  return [
    ...reasons,
    ...peers.flatMap((peer, index) => peerReasons(peer).map((reason) => `neighbor[${index}]: ${reason}`)),
  ].map((reason) =>
    problem("annotations", `invalid annotation ${annotation.bgpPeers}: ${reason}`, remedy, annotation.bgpPeers),
  );
}

function readPeers(text: string): { readonly peers?: readonly ListedPeer[]; readonly reasons: readonly string[] } {
  if (text.trim() === "") return { peers: [], reasons: [] };
  const { value, problems } = readDocument(peerList, text);
  return { ...(value === undefined ? {} : { peers: value }), reasons: problems.map(({ message }) => message) };
}

function peerReasons(peer: ListedPeer): readonly string[] {
  const range = (key: "peerASN" | "myASN" | "peerPort", highest: number) =>
    `${key} ${peer[key]} out of range [1, ${highest}]`;
  return [
    ...(isAsn(peer.peerASN) ? [] : [range("peerASN", highestAsn)]),
    ...(peer.myASN === 0 || isAsn(peer.myASN) ? [] : [range("myASN", highestAsn)]),
    ...(peer.peerPort >= 0 && peer.peerPort <= highestPeerPort ? [] : [range("peerPort", highestPeerPort)]),
    ...(parseIp(peer.peerAddress)?.family === 4 ? [] : [`invalid peerAddress ${JSON.stringify(peer.peerAddress)}`]),
    ...Object.entries(peer.nodeSelector)
      .filter(([key, value]) => !isLabel(key, value))
      .map(([key, value]) =>
        key === ""
          ? "nodeSelector has empty key"
          : `nodeSelector has invalid label ${JSON.stringify(`${key}=${value}`)}`,
      ),
  ];
}

function isLabel(key: string, value: string): boolean {
  const [name = "", prefix, ...rest] = key.split("/").reverse();
  return (
    rest.length === 0 &&
    labelName.test(name) &&
    (prefix === undefined || labelPrefix.test(prefix)) &&
    (value === "" || labelName.test(value))
  );
}
