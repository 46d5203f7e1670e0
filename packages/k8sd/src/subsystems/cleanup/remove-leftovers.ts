import { rmdir } from "node:fs/promises";
import { dirname, join } from "node:path";
import { isKind } from "@k8sd/lib/app-error.ts";
import { exists, readTextOrEmpty } from "@k8sd/lib/read-file.ts";
import { removeFile } from "@k8sd/lib/write-file.ts";
import { bridgeName, cniConfigName, isOtherNetwork } from "../../core/components/cni-config.ts";
import { podShutdownFile } from "../../core/components/pod-shutdown.ts";
import { removePods } from "../../core/components/runtime-pods.ts";
import { podNamespaces, removeContainers, removeNamespace } from "../../core/host/containers.ts";
import { tryIptables } from "../../core/host/firewall-backend.ts";
import { holdingLink } from "../../core/host/holding-link.ts";
import type { Host } from "../../core/host/host.ts";
import { deleteVirtualIp } from "../../core/host/virtual-ip.ts";
import { removeNetworkManagerConfig } from "../network/cni/configure-network-manager.ts";
import { removeFirewalldPolicies } from "../network/firewall/configure-firewalld.ts";
import { firewallPrograms } from "../network/firewall/firewall-programs.ts";
import { hostPortTables } from "../network/firewall/host-ports.ts";
import { ipvsInterface, isOnlyKubernetes } from "../network/firewall/ipvs-services.ts";
import { ownTables } from "../network/firewall/nft-table.ts";
import { withoutKubernetes } from "../network/firewall/remove-firewall-rules.ts";
import { removeNodeRules } from "../network/nat/route-to-nodes.ts";
import { removePodProbe } from "../network/probe/pod-probe.ts";
import { routeProtocol } from "../network/routing/route-protocol.ts";
import { tunnelLinks } from "../network/routing/tunnels.ts";
import { wireguardLink } from "../network/routing/wireguard.ts";

type Cleaned = Pick<Host, "paths" | "run">;

/** Removes what a service leaves on the machine besides its files when it stops for good. Idempotent. */
const leftovers: Readonly<Record<string, (host: Cleaned, signal: AbortSignal) => Promise<void>>> = {
  containerd: async (host, signal) => {
    const namespaces = await podNamespaces(host.paths.containerd.stateDir);
    await removeContainers(host, signal);
    for (const path of namespaces) await removeNamespace(path, host, signal);
    await removePodProbe(host, signal);
    await host.run(["ip", "link", "delete", bridgeName], { signal, okExitCodes: [1] });
    await removeCniConfig(host);
    const shutdown = podShutdownFile(host.paths);
    await removeFile(shutdown);
    await rmdir(dirname(shutdown)).catch(() => {
      // The administrator has other settings there, or the directory is already gone.
    });
    await rmdir(join(host.paths.root, "run/netns")).catch(() => {
      // Other network namespaces exist, or there never was one.
    });
  },
  kubelet: async (host, signal) => {
    // kubelet is stopped and cannot start the Pods again. containerd still runs and releases their network resources.
    await removePods(host.paths.containerd.socket, signal);
    await cleanRoutes(host, signal);
    await cleanSettingsOfOthers(host, signal);
    await cleanFirewall(host, signal);
    await stopPodSlices(host, signal);
  },
  "kube-proxy": async (host, signal) => {
    await cleanFirewall(host, signal);
    await cleanOtherModes(host, signal);
  },
};

export async function cleanAfter(service: string, host: Cleaned, signal: AbortSignal): Promise<void> {
  await leftovers[service]?.(host, signal);
}

/** Removes containers when the node's services no longer run. */
export async function cleanContainers(host: Cleaned, signal: AbortSignal): Promise<void> {
  await cleanAfter("containerd", host, signal);
  await stopPodSlices(host, signal);
}

/** Removes the Pods' network when the node's services no longer run. */
export async function cleanNetwork(host: Cleaned, signal: AbortSignal): Promise<void> {
  await deleteVirtualIp(host, signal);
  await cleanRoutes(host, signal);
  await host.run(["ip", "link", "delete", bridgeName], { signal, okExitCodes: [1] });
  await cleanSettingsOfOthers(host, signal);
  await cleanAfter("kube-proxy", host, signal);
  await removeCniConfig(host);
}

/**
 * An upgraded node recorded this file under an earlier name, and the next one not at all. Chained plugins of others end with
 * k8sd's network; a file that describes another network by now stays.
 */
async function removeCniConfig({ paths }: Cleaned): Promise<void> {
  const path = join(paths.cniConf, cniConfigName);
  if (!isOtherNetwork(await readTextOrEmpty(path))) await removeFile(path);
}

/** Removes the routes to the Pods of other nodes, the tunnels, and the address of an offline node. */
async function cleanRoutes(host: Cleaned, signal: AbortSignal): Promise<void> {
  for (const name of [...Object.values(tunnelLinks), wireguardLink, holdingLink]) {
    await host.run(["ip", "link", "delete", name], { signal, okExitCodes: [1] });
  }
  await removeNodeRules(host, signal);
  // A killed k8sd may have left the file, which contains a key.
  await removeFile(host.paths.wireguardConfig);
  for (const family of ["-4", "-6"]) {
    // Fails without kernel support for the IP family; then there are no routes.
    await host.run(["ip", family, "route", "flush", "proto", routeProtocol], { signal, okExitCodes: [1, 2] });
  }
}

async function cleanSettingsOfOthers(host: Cleaned, signal: AbortSignal): Promise<void> {
  await removeFirewalldPolicies(host, signal);
  await removeNetworkManagerConfig(host, signal);
}

async function cleanFirewall(host: Cleaned, signal: AbortSignal): Promise<void> {
  for (const name of Object.values(ownTables)) await deleteTable(name.split(" "), host, signal);
  for (const name of hostPortTables) {
    const table = name.split(" ");
    const listed = await host.run(["nft", "list", "table", ...table], { signal }).catch(() => signal.throwIfAborted());
    // Containers of other networks may still have ports there.
    if (listed && !/\bdnat\b/.test(listed.stdout)) await deleteTable(table, host, signal);
  }
  for (const family of [4, 6] as const) {
    await cleanIptables(family, host, signal).catch(async (error: unknown) => {
      // Where iptables does not work, it has no rules.
      const failure = await tryIptables(family, host, signal);
      if (!isKind(error, "not-found") && failure?.kind !== "refused") throw error;
    });
  }
}

async function cleanIptables(family: 4 | 6, host: Cleaned, signal: AbortSignal): Promise<void> {
  for (const program of await firewallPrograms(family, host, signal)) {
    const { stdout } = await host.run([`${program}-save`], { signal });
    const input = withoutKubernetes(stdout);
    if (input !== "") await host.run([`${program}-restore`, "--noflush"], { signal, input });
  }
}

/** Does nothing without the table or without nftables. */
async function deleteTable(table: readonly string[], host: Cleaned, signal: AbortSignal): Promise<void> {
  await host.run(["nft", "delete", "table", ...table], { signal }).catch(() => signal.throwIfAborted());
}

/** Removes what kube-proxy makes when the user has chosen another mode than iptables. */
async function cleanOtherModes(host: Cleaned, signal: AbortSignal): Promise<void> {
  // The rules and sets of these modes do nothing without kube-proxy's chains, so errors must not keep the node from leaving.
  const attempt = async (...argv: string[]): Promise<string> => {
    const { stdout } = await host.run(argv, { signal }).catch(() => ({ stdout: "" }));
    signal.throwIfAborted();
    return stdout;
  };
  for (const family of ["ip", "ip6"]) await deleteTable([family, "kube-proxy"], host, signal);
  if (!(await exists(join(host.paths.root, "sys/class/net", ipvsInterface)))) return;
  const services = await readTextOrEmpty(join(host.paths.root, "proc/net/ip_vs"));
  const addresses = await attempt("ip", "-oneline", "address", "show", "dev", ipvsInterface);
  // This command also deletes the virtual services of others.
  if (isOnlyKubernetes(services, addresses)) await attempt(join(host.paths.bin, "kube-proxy"), "--cleanup");
  else await attempt("ip", "link", "delete", ipvsInterface);
}

/** systemd keeps the slices that kubelet created. Stopping the outer slice ends the inner ones. */
async function stopPodSlices(host: Cleaned, signal: AbortSignal): Promise<void> {
  const slices = ["kubepods-besteffort.slice", "kubepods-burstable.slice", "kubepods.slice"];
  const systemd = await exists("/run/systemd/system");
  const notLoaded = 5;
  if (systemd) await host.run(["systemctl", "stop", ...slices], { signal, okExitCodes: [notLoaded] });
}
