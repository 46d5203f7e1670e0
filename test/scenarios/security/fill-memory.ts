import { webImage } from "../../../packaging/upstream/images/names.ts";
import type { NodeHost } from "../../expect-node.ts";
import { kubectl } from "../../expect-node.ts";

/** dd keeps its buffer while nobody reads the pipe. */
const take = "take() { dd if=/dev/zero bs=$1M count=1 2>/dev/null | sleep 86400 & }";

/**
 * Starts a Pod without limits that takes memory until it is stopped.
 * @param pace "leak" slows down 100 MiB before the eviction threshold, because kubelet looks only every ten seconds
 */
export async function fillMemory(host: NodeHost, name: string, pace: "leak" | "burst"): Promise<void> {
  const allocatable = await kubectl(host, "get", "nodes", "-o", "jsonpath={.items[0].status.allocatable.memory}");
  const mebibytes = Number.parseInt(allocatable, 10) / (allocatable.endsWith("Mi") ? 1 : 1024);
  const blocks = Math.floor((mebibytes - 100) / 32);
  // One tail of BusyBox takes at most 2 GiB.
  const script =
    pace === "leak"
      ? `${take}; for block in $(seq ${blocks}); do take 32; sleep 1; done; while :; do take 6; sleep 2; done`
      : "tail /dev/zero & exec tail /dev/zero";
  await kubectl(host, "wait", "serviceaccount/default", "--for=create", "--timeout=110s");
  const options = [`--image=${webImage}`, "--image-pull-policy=Never", "--restart=Never"];
  await kubectl(host, "run", name, ...options, "--command", "--", "sh", "-c", script);
}

/** Why a Pod has ended, such as "Evicted" or "OOMKilled"; "" while it runs. */
export async function endOf(host: NodeHost, name: string): Promise<string> {
  const end = ".status.containerStatuses[0].state.terminated";
  const reasons = `jsonpath={.status.reason} {${end}.reason} {${end}.exitCode}`;
  const found = (await kubectl(host, "get", "pod", name, "-o", reasons)).trim();
  // Under load, containerd can see the SIGKILL before the kernel's OOM event.
  if (found.startsWith("Error")) return found === "Error 137" ? "OOMKilled" : found;
  return found.split(" ")[0] ?? "";
}
