import type { NodeSpec } from "./component.ts";

const mebibyte = 1024 ** 2;

/** What the node's services and a small operating system need on any machine. */
const base = {
  "control-plane": { mebibytes: 768, millicores: 200 },
  worker: { mebibytes: 256, millicores: 50 },
} as const;

/** Larger machines run more Pods, which cost kubelet, containerd and the kernel more. */
const memoryShare = 0.03;
const millicoresPerCpu = 10;
/** Leaves room for Pods on the smallest machines. */
const largestMemoryShare = 0.4;

/**
 * The reservation would add to the user's own. With `--reserved-memory`, kubelet would not start, because the sum has to match
 * exactly.
 */
const ownReservation = ["--kube-reserved", "--system-reserved", "--reserved-memory"];

/** kubelet's `kubeReserved`: what all Pods together have to leave to the node. */
export function reservedResources(node: NodeSpec): Readonly<Record<string, string>> | undefined {
  const { memoryBytes, cpus, tasks } = node.machine.size;
  const args = node.extraArgs.kubelet ?? {};
  if (!node.security["reserve-resources"] || ownReservation.some((flag) => typeof args[flag] === "string")) {
    return undefined;
  }
  const { mebibytes, millicores } = base[node.role];
  const total = memoryBytes / mebibyte;
  const memory = Math.min(mebibytes + total * memoryShare, total * largestMemoryShare);
  return {
    cpu: `${millicores + cpus * millicoresPerCpu}m`,
    memory: `${roundDown(memory, 32)}Mi`,
    pid: String(roundDown(tasks / 8, 256)),
  };
}

/** Half of the machine's limit, because fixed limits such as 4096 break programs with many threads. */
export function podPidsLimit({ machine }: Pick<NodeSpec, "machine">): number | undefined {
  return roundDown(machine.size.tasks / 2, 1024) || undefined;
}

/** The machine's figures differ slightly between boots, which must not restart kubelet each time. */
const roundDown = (value: number, step: number): number => Math.floor(value / step) * step;
