import { formatIp, validCidrs } from "@k8sd/lib/ip.ts";
import type { ClusterConfig } from "./types.ts";

/** Kubernetes gives the lowest addresses of the range only to Services that ask for them. Its own Service has the first. */
const usualOffset = 10n;

/**
 * Chooses the address of the cluster's DNS from the Service range, so that every kubelet knows it before CoreDNS runs. Keeps an
 * address that the user has set.
 */
export function withDnsAddress<C extends Pick<ClusterConfig, "dns" | "kubelet" | "network">>(config: C): C {
  const [range] = validCidrs(config.network["service-cidr"] ?? "");
  if (config.dns.enabled !== true || config.kubelet["cluster-dns"] || range === undefined) return config;
  const lastUsable = range.last - range.first - 1n;
  const value = range.first + (lastUsable < usualOffset ? lastUsable : usualOffset);
  return { ...config, kubelet: { ...config.kubelet, "cluster-dns": formatIp({ family: range.family, value }) } };
}
