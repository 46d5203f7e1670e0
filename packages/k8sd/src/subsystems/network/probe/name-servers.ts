import { readTextOrEmpty } from "@k8sd/lib/read-file.ts";
import type { NodeSpec } from "../../../core/components/component.ts";
import type { Notice } from "../../../core/node/notices.ts";

export interface PodNameServers {
  /** Address of the cluster's DNS, when there is one. */
  readonly cluster: string | undefined;
  /**
   * Name servers of the machine, which Pods without the cluster's DNS get, and the cluster's DNS itself. None when the
   * user chose another file for Pods.
   */
  readonly machine: readonly string[];
}

/** resolv.conf(5): programs use the first three. */
const used = 3;

export async function readPodNameServers({ extraArgs, kubelet, paths }: NodeSpec): Promise<PodNameServers> {
  const isOurs = extraArgs.kubelet?.["--resolv-conf"] === undefined;
  const text = isOurs ? await readTextOrEmpty(paths.resolvConf) : "";
  const servers = [...text.matchAll(/^\s*nameserver\s+([^\s%]+)/gm)].map(([, address = ""]) => address);
  return { cluster: kubelet.clusterDns || undefined, machine: [...new Set(servers)].slice(0, used) };
}

/** @param silent name servers that answer neither Pods nor this machine */
export function nameServersNotice({ cluster, machine }: PodNameServers, silent: readonly string[]): Notice | undefined {
  const tell = (reason: string, message: string): Notice => ({ reason, message, harmless: true });
  if (cluster !== undefined && silent.includes(cluster)) {
    const remedy = "Look at the Pods of the DNS server, or correct dns.service-ip with 'k8s set'.";
    return tell(
      "NoClusterDNS",
      `Pods cannot resolve names: the cluster's DNS at ${cluster} does not answer. ${remedy}`,
    );
  }
  const remedy = "Write one that answers into /etc/resolv.conf; Pods created afterwards use it.";
  if (machine.length === 0 || machine.some((server) => !silent.includes(server))) return undefined;
  const why = `no name server of this machine answers (${machine.join(", ")})`;
  return tell("NoNameServer", `Pods cannot resolve names outside of the cluster: ${why}. ${remedy}`);
}
