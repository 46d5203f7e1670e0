import { hostPort, splitHostPort } from "@k8sd/lib/address.ts";
import { apiAddressesOf } from "../config/api-addresses.ts";
import { defaultPorts } from "../config/defaults.ts";
import type { ClusterConfig } from "../config/types.ts";
import type { MemberRecord } from "./records.ts";

export type Reachable = Pick<MemberRecord, "addresses" | "publicAddress">;
type Listening = Reachable & Pick<MemberRecord, "k8sdAddress">;

/** Where a program can be reached, as `host:port`. */
export interface Targets {
  /** With the own IP addresses of nodes. */
  readonly addresses: readonly string[];
  /** For callers that reach none of these. The hosts may be DNS names. */
  readonly fallbacks?: readonly string[];
}

/** The IP addresses or DNS names at which other nodes reach a member, the preferred one first. */
export function hostsOf({ addresses, publicAddress }: Reachable): readonly string[] {
  return [...new Set([...addresses.slice(0, 1), ...(publicAddress === undefined ? [] : [publicAddress])])];
}

function targetsOf<M extends Reachable>(members: readonly M[], portOf: (member: M) => number): Targets {
  const all = members.map((member) => hostsOf(member).map((host) => hostPort(host, portOf(member))));
  const fallbacks = all.flatMap((each) => each.slice(1));
  return { addresses: all.flatMap((each) => each.slice(0, 1)), ...(fallbacks.length > 0 && { fallbacks }) };
}

/** Where k8sd's API responds on these members. */
export function k8sdTargetsOf(members: readonly Listening[]): Targets {
  return {
    ...targetsOf(members, ({ k8sdAddress }) => splitHostPort(k8sdAddress)?.port ?? 0),
    addresses: members.map(({ k8sdAddress }) => k8sdAddress),
  };
}

/** Where a new node looks for the cluster. The addresses of the API still work when all these control planes have been replaced. */
export function joinTargetsOf(config: ClusterConfig | undefined, controlPlanes: readonly Listening[]): Targets {
  const { addresses, fallbacks = [] } = k8sdTargetsOf(controlPlanes);
  const ports = addresses.map((address) => splitHostPort(address)?.port ?? 0);
  const shared = (config ? apiAddressesOf(config) : []).flatMap((host) => ports.map((port) => hostPort(host, port)));
  const all = [...new Set([...fallbacks, ...shared])];
  return { addresses, ...(all.length > 0 && { fallbacks: all }) };
}

/** Where the cluster's API servers respond. */
export function apiServersOf(
  config: ClusterConfig | undefined,
  members: readonly (Reachable & Pick<MemberRecord, "role" | "state">)[],
): Targets {
  const controlPlanes = members.filter(({ role, state }) => role === "control-plane" && state === "active");
  return targetsOf(controlPlanes, () => config?.apiserver.port ?? defaultPorts.apiserver);
}

export const allOf = ({ addresses, fallbacks = [] }: Targets): readonly string[] => [...addresses, ...fallbacks];

/** Where a node's k8sd listens: on all interfaces with a public address, which may lead to any of them, or a virtual IP, which comes and goes. */
export function listenAddressOf(node: Listening & { readonly virtualIp?: string }): string {
  const { k8sdAddress, publicAddress, virtualIp } = node;
  return (publicAddress ?? virtualIp) === undefined ? k8sdAddress : hostPort("", splitHostPort(k8sdAddress)?.port ?? 0);
}

/** For the audit log. */
export function listAddresses({ addresses, publicAddress }: Reachable): string {
  return [...addresses, ...(publicAddress === undefined ? [] : [`public ${publicAddress}`])].join(", ");
}
