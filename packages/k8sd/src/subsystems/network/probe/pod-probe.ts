import { mkdir, rm, writeFile } from "node:fs/promises";
import { join } from "node:path";
import { AppError } from "@k8sd/lib/app-error.ts";
import { z } from "zod";
import { bridgeName, renderCniConfig } from "../../../core/components/cni-config.ts";
import type { NodeSpec } from "../../../core/components/component.ts";
import { removeNamespace } from "../../../core/host/containers.ts";
import type { Host } from "../../../core/host/host.ts";
import { reservedAddresses } from "../cni/reserved-addresses.ts";

/** Addresses of the node's probe in the Pods' network, separated by commas. */
export const probeAnnotation = "k8sd.io/pod-probe";

type Machine = Pick<Host, "run" | "paths">;

/** Names of the two network namespaces, and the IDs with which their addresses are reserved. */
const names = ["k8sd-probe", "k8sd-probe-peer"] as const;

/** Two empty network namespaces that are connected like Pods of this node. */
export interface PodProbe {
  /** Path of the namespace to ask from. */
  readonly namespace: string;
  /** Its addresses, which the probes of other nodes ask for. */
  readonly addresses: readonly string[];
  /** Addresses of the other one. */
  readonly peer: readonly string[];
  /** Interfaces of the machine that lead to them, as ports of the Pods' bridge. */
  readonly ports: readonly string[];
}

const network = z.object({
  cniVersion: z.string(),
  name: z.string(),
  plugins: z.tuple([z.looseObject({ type: z.string() })], z.unknown()),
});
const result = z.object({
  interfaces: z.array(z.object({ name: z.string(), sandbox: z.string().optional() })),
  ips: z.array(z.object({ address: z.string() })),
});
const refusal = z.object({ msg: z.string(), details: z.string().optional() });

/**
 * Creates the probe through the plugin that connects Pods. The other plugins of the network only serve Pods with ports
 * on the host. The probe stays until `removePodProbe`, because creating it costs a hundred times more than asking.
 */
export async function createPodProbe(node: NodeSpec, host: Machine, signal: AbortSignal): Promise<PodProbe> {
  const before = await reservedAddresses(host);
  await removePodProbe(host, signal);
  const [file] = renderCniConfig(node);
  if (file === undefined) throw new Error("a node without a Pod range has no probe");
  const { cniVersion, name, plugins } = network.parse(JSON.parse(file.content));
  const [plugin] = plugins;
  const connect = async (id: string) => {
    const path = namespacePath(id, host);
    await mkdir(join(path, ".."), { recursive: true });
    await writeFile(path, "");
    // One repeated packet, so that no connection attempt outlives the question.
    const prepare = "ip link set lo up; echo 1 > /proc/sys/net/ipv4/tcp_syn_retries || true";
    await host.run(["unshare", `--net=${path}`, "bash", "-c", prepare], { signal });
    const add = (ips: readonly string[]) => {
      // Other nodes know the addresses of an earlier probe.
      const args = ips.length === 0 ? {} : { args: { cni: { ips } } };
      const { cniBin } = host.paths;
      return host.run([join(cniBin, plugin.type)], {
        signal,
        input: JSON.stringify({ cniVersion, name, ...plugin, ...args }),
        env: { CNI_COMMAND: "ADD", CNI_CONTAINERID: id, CNI_NETNS: path, CNI_IFNAME: "eth0", CNI_PATH: cniBin },
        okExitCodes: [1],
      });
    };
    const known = before.filter(({ owner }) => owner === id).map(({ address }) => address);
    const again = known.length === 0 ? undefined : await add(known);
    const { exitCode, stdout } = again?.exitCode === 0 ? again : await add([]);
    if (exitCode !== 0) throw refused(stdout);
    const { interfaces, ips } = result.parse(JSON.parse(stdout));
    const ports = interfaces.filter(({ name, sandbox }) => !sandbox && name !== bridgeName).map(({ name }) => name);
    return { ports, addresses: ips.map(({ address }) => address.split("/")[0] ?? "") };
  };
  const [first, second] = names;
  const { addresses, ports } = await connect(first);
  const peer = await connect(second);
  const namespace = namespacePath(first, host);
  return { namespace, addresses, peer: peer.addresses, ports: [...ports, ...peer.ports] };
}

/** False when the bridge or a namespace was deleted, so that the probe says nothing about Pods. */
export async function isConnected({ ports }: PodProbe, host: Pick<Host, "run">, signal: AbortSignal): Promise<boolean> {
  const argv = ["ip", "-o", "link", "show", "master", bridgeName];
  const { stdout } = await host.run(argv, { signal, okExitCodes: [1, 255] });
  return ports.every((port) => stdout.includes(`: ${port}@`));
}

/** The reason is what Pods of this node would get too. */
function refused(stdout: string): AppError {
  const { msg, details } = refusal.parse(JSON.parse(stdout));
  return new AppError("unavailable", [msg, details].filter(Boolean).join(": "));
}

/** Removes the probe, also one that was not completed. Works without the plugins and their configuration. */
export async function removePodProbe(host: Machine, signal: AbortSignal): Promise<void> {
  for (const name of names) await removeNamespace(namespacePath(name, host), host, signal);
  for (const { path, owner } of await reservedAddresses(host)) {
    if (names.some((name) => name === owner)) await rm(path, { force: true });
  }
}

function namespacePath(name: string, host: Pick<Machine, "paths">): string {
  return join(host.paths.root, "run/netns", name);
}
