import { exists } from "@k8sd/lib/read-file.ts";
import { poll } from "@k8sd/lib/wait.ts";
import type { ComponentSpec, NodeSpec } from "./component.ts";
import { readyMs } from "./probe.ts";
import { componentService } from "./service.ts";

function render(node: NodeSpec) {
  const service = componentService(node, {
    name: "k8s-fence",
    description: "Stops the Pods of a node that has lost its cluster",
    // It needs the API to stop.
    after: ["kube-apiserver", "k8s-apiserver-proxy"],
    // A guard that gets no processor time causes a reset.
    first: true,
    args: { "--node": node.name, "--containerd-base": node.paths.containerd.base },
  });
  return { service, directories: [] };
}

/** The guard of `subsystems/failover/fence`. */
export const k8sFence: ComponentSpec = {
  name: "k8s-fence",
  wanted: (node) => node.isFenced === true,
  render,
  async ready({ paths }, signal) {
    await poll(async () => (await exists(paths.fence.watchdog)) || undefined, {
      what: "see k8s-fence look for a watchdog",
      deadlineMs: readyMs,
      signal,
      remedy: "Look at the log of k8s-fence.",
    });
  },
};
