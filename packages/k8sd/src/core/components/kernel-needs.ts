import type { KernelNeeds } from "../host/sysctl.ts";
import type { NodeSpec } from "./component.ts";

/** Each Pod watches files. */
const forManyPods = { "fs.inotify.max_user_instances": 1024, "fs.inotify.max_user_watches": 1_048_576 };

/** kubelet sets these itself. With `--protect-kernel-defaults`, it does not start while they have other values. */
const forProtectedDefaults = {
  "kernel.keys.root_maxbytes": 25_000_000,
  "kernel.keys.root_maxkeys": 1_000_000,
  "kernel.panic": 10,
  "kernel.panic_on_oops": 1,
  "vm.overcommit_memory": 1,
};

/** What this node needs of the kernel. */
export function kernelNeeds({ paths, network, extraArgs }: NodeSpec, kubernetes: boolean): KernelNeeds {
  const protects = extraArgs.kubelet?.["--protect-kernel-defaults"] === "true";
  return {
    // A node with a root of its own leaves the machine's kernel alone.
    modules: kubernetes && paths.root === "/" ? ["br_netfilter", "nf_conntrack", "overlay"] : [],
    sysctls: kubernetes
      ? { ...forManyPods, "net.ipv4.ip_forward": 1, ...(protects ? forProtectedDefaults : {}) }
      : forManyPods,
    // Another network may have any bridge, and needs the firewall there.
    sparesBridges: kubernetes && network.nodePodCidrs.length > 0,
  };
}
