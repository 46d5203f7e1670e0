import type { ResolvedClusterConfig } from "../../../core/config/types.ts";
import { resourceOf } from "../../../core/kube/kinds.ts";
import type { Watch } from "../../../core/operations/on-objects.ts";
import { watch } from "../common/feature.ts";
import { type Lister, listAll } from "../common/list-all.ts";
import { poolAddresses } from "../load-balancer/announcements.ts";

/** Where Services of type LoadBalancer get their addresses. */
export type AddressSource = "nodes" | "metallb" | "cloud" | "none";

const pools = resourceOf({ apiVersion: "metallb.io/v1beta1", kind: "IPAddressPool" });

export const poolWatch: Watch = watch({ resource: pools, relevant: () => true });

/** @param hasPool an IPAddressPool exists, also one of a MetalLB that users have installed */
export function addressSource(config: ResolvedClusterConfig, hasPool: boolean): AddressSource {
  const { network, kubelet, "load-balancer": lb } = config;
  if (lb.enabled && poolAddresses(lb).length > 0) return "metallb";
  if (kubelet["cloud-provider"]) return "cloud";
  // kube-proxy catches the packets.
  if (lb["node-addresses"] && !hasPool && (network.enabled || network["kube-proxy-enabled"])) return "nodes";
  return lb.enabled || hasPool ? "metallb" : "none";
}

export async function readAddressSource(
  config: ResolvedClusterConfig,
  kube: Lister,
  signal: AbortSignal,
): Promise<AddressSource> {
  return addressSource(config, (await listAll(pools, kube, signal, { onlyMetadata: true })).length > 0);
}
