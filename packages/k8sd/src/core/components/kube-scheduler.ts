import type { ComponentSpec, NodeSpec } from "./component.ts";
import { electionArguments } from "./leader-election.ts";
import { whenHealthy } from "./probe.ts";
import { componentService } from "./service.ts";

function render(node: NodeSpec) {
  const kubeconfig = node.paths.kubeconfig.scheduler;
  const service = componentService(node, {
    name: "kube-scheduler",
    description: "Kubernetes scheduler",
    credentials: [kubeconfig],
    after: ["kube-apiserver"],
    args: {
      "--authentication-kubeconfig": kubeconfig,
      "--authorization-kubeconfig": kubeconfig,
      "--bind-address": node.security.profile === "cis" ? node.loopback : undefined,
      "--kubeconfig": kubeconfig,
      ...electionArguments(node),
      "--profiling": "false",
      "--tls-min-version": "VersionTLS12",
    },
  });
  return { service, directories: [] };
}

export const kubeScheduler: ComponentSpec = {
  name: "kube-scheduler",
  wanted: (node) => node.role === "control-plane",
  render,
  ready: (node, signal) =>
    whenHealthy(
      node,
      render(node).service,
      { scheme: "https", host: "--bind-address", port: ["--secure-port", "10259"] },
      signal,
    ),
};
