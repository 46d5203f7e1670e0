import { join } from "node:path";
import { isLoopback } from "@k8sd/lib/ip.ts";
import type { ComponentSpec, NodeSpec } from "./component.ts";
import { renderKubeletConfig } from "./kubelet-config.ts";
import { kubeletNodeLabels } from "./node-labels.ts";
import { whenHealthy } from "./probe.ts";
import { componentService, withManualArgs } from "./service.ts";

/**
 * Flags hold settings without a field in KubeletConfiguration, settings that other programs read from the argument
 * file, and the user's extra arguments, which override the file. kubelet does not wait for kube-apiserver: it retries
 * by itself, and a node that starts alone still runs its Pods.
 */
function render(node: NodeSpec) {
  const { paths } = node;
  const addresses = node.addresses.filter((address) => !isLoopback(address));
  const labels = kubeletNodeLabels(node);
  const service = componentService(withoutLabels(node), {
    name: "kubelet",
    description: "Kubernetes node agent",
    credentials: [paths.kubeconfig.kubelet],
    after: ["containerd", "kube-apiserver", "k8s-apiserver-proxy"],
    delegates: true,
    kill: "process",
    mounts: [paths.kubeletRoot],
    args: {
      "--cert-dir": join(paths.kubeletRoot, "pki"),
      "--cloud-provider": node.kubelet.cloudProvider,
      "--cluster-dns": node.kubelet.clusterDns || undefined,
      "--cluster-domain": node.kubelet.clusterDomain || undefined,
      "--config": paths.kubeletConfig,
      "--hostname-override": node.name === node.hostname ? undefined : node.name,
      "--kubeconfig": paths.kubeconfig.kubelet,
      "--node-ip": addresses.length === 0 ? undefined : addresses.join(","),
      "--node-labels": labels,
      "--root-dir": paths.kubeletRoot,
    },
    files: [{ path: paths.kubeletConfig, content: renderKubeletConfig(node), mode: 0o600 }],
  });
  return {
    service,
    directories: [
      { path: paths.confD, mode: 0o700 },
      { path: paths.kubeletRoot, mode: 0o700, own: true },
      { path: paths.podLogs, mode: 0o755, own: true },
      { path: paths.containerLogs, mode: 0o755, own: true },
    ],
  };
}

/**
 * `--node-labels` already has the user's labels without those that kubelet refuses, so the raw argument must not
 * replace it.
 */
function withoutLabels(node: NodeSpec): NodeSpec {
  const { "--node-labels": _labels, ...kubelet } = node.extraArgs.kubelet ?? {};
  return { ...node, extraArgs: { ...node.extraArgs, kubelet } };
}

export const kubelet: ComponentSpec = {
  name: "kubelet",
  wanted: () => true,
  render: withManualArgs(render),
  ready: (node, signal) =>
    whenHealthy(
      node,
      render(node).service,
      { scheme: "http", host: "--healthz-bind-address", port: ["--healthz-port", "10248"] },
      signal,
    ),
};
