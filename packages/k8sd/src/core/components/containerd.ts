import { join } from "node:path";
import { AppError, errorCode } from "@k8sd/lib/app-error.ts";
import { poll } from "@k8sd/lib/wait.ts";
import { cniConfigName, formerCniConfigName, renderCniConfig } from "./cni-config.ts";
import type { ComponentSpec, NodeSpec } from "./component.ts";
import { renderContainerdFiles } from "./containerd-config.ts";
import { grpcCall } from "./grpc-probe.ts";
import { renderPodShutdown } from "./pod-shutdown.ts";
import { readyMs } from "./probe.ts";
import { componentService } from "./service.ts";

/** gRPC status of a service that the server does not have. */
const unimplemented = 12;

function render(node: NodeSpec) {
  const { containerd, cniConf, cniBin, cniState } = node.paths;
  const service = componentService(node, {
    name: "containerd",
    description: "Container runtime",
    notifies: true,
    delegates: true,
    // Containers keep running during a restart or refresh of containerd.
    kill: "process",
    mounts: [containerd.rootDir],
    args: {
      "--address": containerd.socket,
      "--config": containerd.config,
      "--root": containerd.rootDir,
      "--state": containerd.stateDir,
    },
    files: [...renderContainerdFiles(node), ...renderCniConfig(node), ...renderPodShutdown(node)],
    formerPaths: { [join(cniConf, cniConfigName)]: join(cniConf, formerCniConfigName) },
    includes: [containerd.confD],
  });
  return {
    // For registries inside the cluster.
    service: { ...service, noProxy: [...node.addresses, ...node.network.podCidrs, ...node.network.serviceCidrs] },
    directories: [
      { path: containerd.configDir, mode: 0o700 },
      { path: containerd.confD, mode: 0o700 },
      { path: containerd.hostsD, mode: 0o700 },
      // Other network plugins use these directories too.
      { path: cniConf, mode: 0o755 },
      { path: cniBin, mode: 0o755 },
      // containerd would create these itself; creating them here records that they belong to the node.
      { path: containerd.rootDir, mode: 0o711, own: true },
      { path: containerd.stateDir, mode: 0o711, own: true },
      { path: containerd.optDir, mode: 0o711 },
      { path: containerd.nriDir, mode: 0o755 },
      { path: cniState, mode: 0o755 },
    ],
  };
}

export const containerd: ComponentSpec = {
  name: "containerd",
  wanted: () => true,
  render,
  async ready(node, signal) {
    const { socket, config, hostsD } = node.paths.containerd;
    await poll(
      async (abort) => {
        try {
          return await grpcCall({ target: { socket }, method: "/runtime.v1.RuntimeService/Version", signal: abort });
        } catch (error) {
          if (errorCode(error) !== unimplemented) throw error;
          // containerd loads all plugins before it opens the socket, so waiting does not help.
          throw new AppError("unavailable", "cannot use containerd: it runs without its runtime interface", {
            retryable: false,
            remedy: `Look at the log of containerd and at extra-node-containerd-config in ${config}. Settings of a registry belong in ${hostsD}/REGISTRY/hosts.toml.`,
            cause: error,
          });
        }
      },
      { what: "see containerd ready", deadlineMs: readyMs, signal, remedy: "Look at the log of containerd." },
    );
  },
};
