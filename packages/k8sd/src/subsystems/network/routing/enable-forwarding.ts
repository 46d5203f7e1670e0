import { writeFile } from "node:fs/promises";
import { join } from "node:path";
import { errorText } from "@k8sd/lib/app-error.ts";
import { isIpv6 } from "@k8sd/lib/ip.ts";
import { exists, readTextOrEmpty } from "@k8sd/lib/read-file.ts";
import { bridgeName } from "../../../core/components/cni-config.ts";
import { kernelNeeds } from "../../../core/components/kernel-needs.ts";
import type { Host } from "../../../core/host/host.ts";
import type { HostLog } from "../../../core/host/log.ts";
import { hasBridgeFilter } from "../../../core/host/preflight-network.ts";
import { installKernelModules } from "../../../core/host/remedies.ts";
import { tuneSystem } from "../../../core/host/sysctl.ts";
import type { Notice, Notices } from "../../../core/node/notices.ts";
import type { LocalNode } from "../../../core/node/record.ts";
import type { Controller } from "../../../core/operations/controller.ts";
import { ownLinks, routerLinks } from "./router-links.ts";

export interface ForwardingDeps {
  readonly host: Pick<Host, "run" | "paths" | "interfaces">;
  readonly notices: Pick<Notices, "set">;
  readonly log: HostLog;
}

const periodMs = 10_000;

/**
 * Loads the kernel modules of this node, keeps the kernel forwarding the packets of Pods, and lets the firewall
 * see those between Pods of this node. Without the latter, a Pod gets no answer from a Service whose Pod is on the same node.
 */
export function enableForwarding(node: () => LocalNode, { host, notices, log }: ForwardingDeps): Controller {
  const { root } = host.paths;
  const procSys = join(root, "proc/sys");
  let tuned = false;

  const read = async (...path: string[]): Promise<string> => (await readTextOrEmpty(join(root, ...path))).trim();

  /** @returns why the setting cannot be changed */
  async function set(path: string, value: string): Promise<string | undefined> {
    if ((await read("proc/sys", path)) === value) return undefined;
    return writeFile(join(procSys, path), value, { flag: "r+" }).then(() => undefined, errorText);
  }

  async function forward(v6: boolean, signal: AbortSignal): Promise<Notice | undefined> {
    const all = v6 ? "net/ipv6/conf/all/forwarding" : "net/ipv4/ip_forward";
    for (const name of v6 ? await routerLinks(node().spec, host, signal) : []) {
      const path = `net/ipv6/conf/${name}/accept_ra`;
      if ((await read("proc/sys", path)) === "1") await set(path, "2");
    }
    // For IPv4, a hardened machine may switch single interfaces off.
    const links = v6
      ? []
      : [bridgeName, ...ownLinks(node().spec, host)].map((name) => `net/ipv4/conf/${name}/forwarding`);
    for (const path of [all, ...links]) {
      const why = await set(path, "1");
      if (why === undefined) continue;
      const setting = path.replaceAll("/", ".");
      const message = `Pods reach nothing outside of this node, because ${setting} is off and cannot be changed here (${why}). Run 'sysctl -w ${setting}=1' on the machine, or on its host if it is a container.`;
      return { reason: "NotForwarding", message, harmless: true };
    }
    return undefined;
  }

  async function filterBridge(signal: AbortSignal): Promise<Notice | undefined> {
    const filters = ["nf_call_iptables", "nf_call_ip6tables"];
    const link = join("sys/class/net", bridgeName);
    const on = filters.flatMap((filter) => [filter, "1"]);
    // Created before the network plugin needs it, so that it is right for the first Pod.
    if (!(await exists(join(root, link)))) {
      await host.run(["ip", "link", "add", "name", bridgeName, "type", "bridge", ...on], { signal });
    } else if ((await read(link, "bridge", "nf_call_iptables")) !== "1") {
      await host.run(["ip", "link", "set", "dev", bridgeName, "type", "bridge", ...on], { signal });
    }
    if (await hasBridgeFilter(host)) return undefined;
    const message = `Services and NetworkPolicies do not work between the Pods of this node, because the kernel module br_netfilter is not loaded. Run 'modprobe br_netfilter' on the machine, or on its host if it is a container. ${installKernelModules}`;
    return { reason: "NoBridgeFilter", message };
  }

  return {
    name: "enable-forwarding",
    reconcile: async (signal) => {
      const { spec, kubernetes } = node();
      if (!tuned) {
        await tuneSystem(
          {
            paths: host.paths,
            needs: kernelNeeds(spec, kubernetes),
            routerLinks: await routerLinks(spec, host, signal),
            begin: false,
            procSys,
          },
          { run: host.run, log },
          signal,
        );
        tuned = true;
      }
      // Another network sets what it needs.
      if (spec.network.nodePodCidrs.length === 0) return periodMs;
      const families = new Set(spec.network.nodePodCidrs.map((cidr) => isIpv6(cidr)));
      const found = [await filterBridge(signal)];
      for (const v6 of families) found.unshift(await forward(v6, signal));
      notices.set(
        "PodsForwarded",
        found.find((notice) => notice && !notice.harmless) ?? found.find((notice) => notice !== undefined),
      );
      return periodMs;
    },
  };
}
