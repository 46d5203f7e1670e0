import { contains, parseIp, validCidrs } from "@k8sd/lib/ip.ts";
import { addressSpans } from "./load-balancer.ts";
import { type Problem, problem } from "./problems.ts";
import { isReachableHost, normalizePublicAddress } from "./public-address.ts";
import type { ClusterConfig } from "./types.ts";

type Config = Pick<ClusterConfig, "api">;

const read = (text = ""): string | undefined => (text === "none" ? undefined : normalizePublicAddress(text));

export const virtualIpOf = ({ api }: Config): string | undefined => read(api["virtual-ip"]);

/** The names and addresses that lead to any control plane, the one for kubeconfigs first. */
export function apiAddressesOf(config: Config): readonly string[] {
  return [...new Set([read(config.api.address), virtualIpOf(config)])].filter((host) => host !== undefined);
}

export function apiAddressProblems(config: ClusterConfig): readonly Problem[] {
  return [...nameProblems(read(config.api.address)), ...virtualIpProblems(config)];
}

function nameProblems(host: string | undefined): readonly Problem[] {
  if (host === undefined || isReachableHost(host)) return [];
  const message = `api.address ${JSON.stringify(host)} is no IP address or DNS name that other machines can reach`;
  return [problem("api.address", message, "Give one such as k8s.example.com, without a scheme or a port.")];
}

function virtualIpProblems(config: ClusterConfig): readonly Problem[] {
  const address = virtualIpOf(config);
  if (address === undefined) return [];
  const ip = parseIp(address);
  if (ip === undefined || !isReachableHost(address)) {
    const message = `api.virtual-ip ${JSON.stringify(address)} is no IP address that other machines can reach`;
    const remedy = "Give one such as 10.0.0.100, without a prefix length or a port. A DNS name belongs in api.address.";
    return [problem("api.virtual-ip", message, remedy)];
  }
  const ranges = {
    "pod-cidr": validCidrs(config.network["pod-cidr"] ?? ""),
    "service-cidr": validCidrs(config.network["service-cidr"] ?? ""),
    "load-balancer.cidrs": addressSpans(config["load-balancer"]),
  };
  return Object.entries(ranges).flatMap(([key, spans]) =>
    spans
      .filter((span) => contains(span, ip))
      .map(({ text }) =>
        problem(
          "api.virtual-ip",
          `api.virtual-ip ${address} is inside ${JSON.stringify(text)} of ${key}`,
          `Keep the virtual IP outside of ${key}.`,
        ),
      ),
  );
}
