import { rm } from "node:fs/promises";
import { join } from "node:path";
import { namesIn, readTextOrEmpty } from "@k8sd/lib/read-file.ts";
import { poll } from "@k8sd/lib/wait.ts";
import type { Host } from "./host.ts";
import { type NodeDirectory, nodeDirectories } from "./node-directories.ts";
import { killProcess, processIds, readProcessFile, readProcessStat } from "./processes.ts";
import { mountPoints, resolved } from "./remove-tree.ts";

/**
 * Kills every container of the containerd with this socket. Call it after containerd has stopped: the shims outlive it. Containers
 * of other runtimes are left alone.
 */
export async function killContainers(socket: string, signal: AbortSignal): Promise<void> {
  async function killAll(): Promise<true | undefined> {
    const shims = await shimsOf(socket);
    if (shims.length === 0) return true;
    const children = await childrenByParent();
    for (const pid of shims) killTree(pid, children);
    return undefined;
  }
  await killAll();
  await poll(killAll, { what: "see the containers end", deadlineMs: 10_000, signal });
}

/** Kills this node's containers and unmounts their file systems. */
export async function removeContainers(host: Pick<Host, "paths" | "run">, signal: AbortSignal): Promise<void> {
  await killContainers(host.paths.containerd.socket, signal);
  const { kubelet, containerdRoot, containerdState } = nodeDirectories(host.paths);
  await unmountBelow([kubelet, containerdRoot, containerdState], host, signal);
}

/** The network namespaces of this containerd's Pods, from the configurations that it keeps of their containers. */
export async function podNamespaces(stateDir: string): Promise<readonly string[]> {
  const tasks = join(stateDir, "io.containerd.runtime.v2.task/k8s.io");
  const names = await namesIn(tasks);
  const configs = await Promise.all(names.map((name) => readTextOrEmpty(join(tasks, name, "config.json"))));
  return [...new Set(configs.flatMap(namespaceOf))];
}

/** The network namespace in an OCI configuration, if CNI made it. */
function namespaceOf(config: string): readonly string[] {
  if (config === "") return [];
  const { linux } = JSON.parse(config) as { linux?: { namespaces?: readonly { type: string; path?: string }[] } };
  const path = linux?.namespaces?.find(({ type }) => type === "network")?.path ?? "";
  return /^(\/var)?\/run\/netns\/cni-[\w-]+$/.test(path) ? [path] : [];
}

/** Removes a network namespace, and with it the interfaces that lead into it. */
export async function removeNamespace(path: string, host: Pick<Host, "run">, signal: AbortSignal): Promise<void> {
  const notMounted = [1, 32];
  await host.run(["umount", "--lazy", path], { signal, okExitCodes: notMounted });
  await rm(path, { force: true });
}

/** Processes that started a container for the containerd with this socket. */
export async function shimsOf(socket: string): Promise<readonly number[]> {
  const found: number[] = [];
  for (const pid of await processIds()) {
    const argv = await readProcessFile(pid, "cmdline");
    const [program = "", ...args] = argv.split("\0");
    if (/(^|\/)containerd-shim[^/]*$/.test(program) && args[args.indexOf("-address") + 1] === socket) found.push(pid);
  }
  return found;
}

async function childrenByParent(): Promise<ReadonlyMap<number, readonly number[]>> {
  const children = new Map<number, number[]>();
  for (const pid of await processIds()) {
    const stat = await readProcessStat(pid);
    if (stat !== undefined) children.set(stat.parent, [...(children.get(stat.parent) ?? []), pid]);
  }
  return children;
}

function killTree(pid: number, children: ReadonlyMap<number, readonly number[]>): void {
  for (const child of children.get(pid) ?? []) killTree(child, children);
  killProcess(pid);
}

/** Unmounts everything in the node's subdirectories, innermost first. Disks that users mounted beside them stay. */
export async function unmountBelow(
  directories: readonly NodeDirectory[],
  host: Pick<Host, "run">,
  signal: AbortSignal,
): Promise<void> {
  // Mount points have no links in their paths.
  const real = await Promise.all(directories.map(async (each) => ({ ...each, path: await resolved(each.path) })));
  const mounts = (await mountPoints()).filter((mount) =>
    real.some(
      ({ path, subdirectories }) =>
        mount.startsWith(`${path}/`) && subdirectories?.test(mount.slice(path.length + 1).replace(/\/.*/s, "")),
    ),
  );
  for (const mount of mounts.toReversed()) {
    await host.run(["umount", "--lazy", mount], { signal });
  }
}
