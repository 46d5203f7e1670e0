import { hostPort, splitHostPort } from "@k8sd/lib/address.ts";
import { isIpv6 } from "@k8sd/lib/ip.ts";
import { poll } from "@k8sd/lib/wait.ts";
import type { ComponentSpec, NodeSpec } from "./component.ts";
import { healthy, probe, reachedAt } from "./probe.ts";
import { componentService, effectiveArgument } from "./service.ts";

function render(node: NodeSpec) {
  const service = componentService(node, {
    name: "kube-proxy",
    description: "Kubernetes service proxy",
    credentials: [node.paths.kubeconfig.proxy],
    after: ["kube-apiserver", "k8s-apiserver-proxy"],
    args: {
      "--cluster-cidr": node.network.podCidrs.join(","),
      "--healthz-bind-address": hostPort(node.loopback, 10256),
      "--hostname-override": node.name === node.hostname ? undefined : node.name,
      "--kubeconfig": node.paths.kubeconfig.proxy,
      "--metrics-bind-address": hostPort(node.loopback, 10249),
      "--profiling": "false",
      // kube-proxy's own default will become nftables.
      "--proxy-mode": node.network.firewall ?? "iptables",
      // As on other nodes. In this mode, the default is the node's own address alone.
      "--nodeport-addresses": node.network.firewall === "nftables" ? "0.0.0.0/0,::/0" : undefined,
      ...(node.machine.conntrackWritable ? {} : leaveConntrackAlone),
    },
  });
  return { service, directories: [] };
}

/** 0 keeps the current value. Any other value is written to a sysctl at start, and a failed write ends kube-proxy. */
const leaveConntrackAlone = {
  "--conntrack-max-per-core": "0",
  "--conntrack-tcp-timeout-close-wait": "0s",
  "--conntrack-tcp-timeout-established": "0s",
};

/** kube-proxy starts last and waits for all Services and endpoints. */
const rulesMs = 120_000;
const largestMetrics = 1024 * 1024;

export const kubeProxy: ComponentSpec = {
  name: "kube-proxy",
  wanted: (node) => node.network.kubeProxyEnabled,
  render,
  async ready(node, signal) {
    await poll(async (abort) => (await isServing(node, abort)) || undefined, {
      what: "see the rules of kube-proxy for Services",
      deadlineMs: rulesMs,
      signal,
      remedy:
        node.network.firewall === "nftables" && proxyModeOf(node) !== "nftables"
          ? "Remove the argument --proxy-mode of kube-proxy: iptables does not work on this node."
          : "Look at the log of kube-proxy.",
    });
  },
};

/** The mode after the user's arguments. */
export function proxyModeOf(node: NodeSpec): string {
  return effectiveArgument(render(node).service, "--proxy-mode", "iptables");
}

/** False while kube-proxy is down or has not written its first rules. */
export function hasWrittenRules(node: NodeSpec, signal: AbortSignal): Promise<boolean> {
  return isServing(node, signal).catch(() => {
    signal.throwIfAborted();
    return false;
  });
}

async function isServing(node: NodeSpec, signal: AbortSignal): Promise<boolean> {
  const { service } = render(node);
  const endpoint = (flag: string, port: number): string | undefined => {
    const address = effectiveArgument(service, flag, "");
    const bound = splitHostPort(address) ?? { host: address, port };
    if (address === "" || bound.port === 0) return undefined;
    return `http://${hostPort(reachedAt(bound.host, node.loopback), bound.port)}`;
  };
  const metrics = endpoint("--metrics-bind-address", 10249);
  const health = endpoint("--healthz-bind-address", 10256);
  // The health endpoints answer 200 before the first rules are written, and /healthz never does on a node that is being
  // deleted. Only the metrics tell when Services work.
  if (metrics !== undefined) {
    const { body } = await probe({ url: `${metrics}/metrics`, signal, largestAnswer: largestMetrics });
    return hasRules(body, node.network.podCidrs);
  }
  return health === undefined || healthy({ url: `${health}/livez`, signal });
}

/** True when the rules of each IP family of the Pods have been written. */
function hasRules(metrics: string, podCidrs: readonly string[]): boolean {
  const families = new Set(podCidrs.map((cidr) => (isIpv6(cidr) ? "IPv6" : "IPv4")));
  return [...families].every((family) => {
    const line = `kubeproxy_sync_proxy_rules_last_timestamp_seconds{ip_family="${family}"} `;
    return metrics.split("\n").some((each) => each.startsWith(line) && Number(each.slice(line.length)) > 0);
  });
}
