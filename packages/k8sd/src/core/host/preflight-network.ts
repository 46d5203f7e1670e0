import { join } from "node:path";
import { AppError, errorText } from "@k8sd/lib/app-error.ts";
import { exists, readTextOrEmpty } from "@k8sd/lib/read-file.ts";
import { type TrialFailure, tryInEmptyNamespace } from "./empty-namespace.ts";
import { type FirewallBackend, tryIptables } from "./firewall-backend.ts";
import type { Conflict, Host } from "./host.ts";
import { installKernelModules, installNftables } from "./remedies.ts";

export interface NetworkNeeds {
  readonly firewall: FirewallBackend;
  /** Undefined without kube-proxy. */
  readonly proxyMode: string | undefined;
  /** False when the user brings another Pod network. */
  readonly builtIn: boolean;
  /** IP families of the Pods. */
  readonly families: readonly (4 | 6)[];
}

export interface Findings {
  readonly conflicts: readonly Conflict[];
  /** Limits with which the node works. */
  readonly notes: readonly string[];
}

type Machine = Pick<Host, "run" | "paths">;

interface Trial {
  /** Completes "this machine cannot …". */
  readonly purpose: string;
  readonly result: Promise<TrialFailure | undefined>;
  /** Remedy for a missing program. Other failures are those of the kernel. */
  readonly install: string;
  /** True when a node can be ready without it. */
  readonly optional?: true;
}

const installIp = "Install the package iproute2 (iproute on RHEL).";

/** What kube-proxy, the plugin for host ports and k8sd use in nftables mode. */
const serviceRules = `table ip trial {
  chain services {
    type nat hook prerouting priority dstnat;
    fib daddr type local dnat to numgen random mod 1 map { 0 : 192.0.2.1 }
  }
  chain sources { type nat hook postrouting priority srcnat; ct status dnat masquerade fully-random; }
  chain closed { type filter hook forward priority filter; ct state new reject; }
}
`;
const policyRules = `table inet trial {
  chain policies {
    type filter hook forward priority filter;
    ct direction reply ip saddr . ip daddr { 192.0.2.1 . 192.0.2.2 } counter drop
  }
}
table bridge trial {
  chain sources { type filter hook prerouting priority filter; ether type arp counter drop; }
}
`;

/** Finds out whether the machine's programs and kernel can do what the node's network needs, by trying it. */
export async function checkNetwork(needs: NetworkNeeds, host: Machine, signal: AbortSignal): Promise<Findings> {
  const trials = trialsOf(needs, host, signal);
  const [failures, others] = await Promise.all([
    Promise.all(trials.map(({ result }) => result)),
    Promise.all([
      checkInput(host, signal),
      checkProxyMode(needs, host),
      needs.builtIn ? checkBridgeFilter(host, signal) : undefined,
    ]),
  ]);
  const conflicts = others.filter((conflict) => conflict !== undefined);
  const notes = needs.firewall === "nftables" ? ["this node uses nftables, because iptables does not work here"] : [];
  for (const [at, { purpose, install, optional }] of trials.entries()) {
    const failure = failures[at];
    if (failure === undefined || failure.kind === "untried") continue;
    const message = `this machine cannot ${purpose} (${failure.reason})`;
    const remedy = failure.kind === "missing" ? install : installKernelModules;
    if (optional) notes.push(`${message}. ${remedy}`);
    else conflicts.push({ message, remedy });
  }
  const untried = failures.find((failure) => failure?.kind === "untried");
  if (untried !== undefined) notes.push(`the programs for the network were not tested: ${untried.reason}`);
  return { conflicts, notes };
}

function trialsOf(needs: NetworkNeeds, host: Machine, signal: AbortSignal): readonly Trial[] {
  const { firewall, proxyMode, builtIn, families } = needs;
  const shell = (script: string) => tryInEmptyNamespace(["sh", "-ec", script], host, { signal });
  const nft = (input: string) => tryInEmptyNamespace(["nft", "-f", "-"], host, { signal, input });
  const trials: Trial[] = [];
  if (firewall === "iptables" && (builtIn || (proxyMode !== undefined && proxyMode !== "nftables"))) {
    for (const family of families) {
      const purpose = `write iptables rules for IPv${family}`;
      trials.push({ purpose, result: tryIptables(family, host, signal), install: "Install the package iptables." });
    }
  }
  if (proxyMode === "nftables") {
    const purpose = `write the rules for Services with ${firewall === "nftables" ? "iptables or " : ""}nftables`;
    trials.push({ purpose, result: nft(serviceRules), install: installNftables });
  }
  if (!builtIn) return trials;
  return [
    ...trials,
    {
      purpose: "connect Pods to a bridge",
      result: shell("ip link add pods type bridge; ip link add pod master pods type veth"),
      install: installIp,
    },
    {
      purpose: "enforce NetworkPolicies, so the node is not ready while the cluster has one",
      result: nft(policyRules),
      install: installNftables,
      optional: true,
    },
    {
      purpose: "tunnel packets to nodes in other networks",
      result: shell("ip link add tunnel type vxlan id 1 dstport 8472; bridge fdb show dev tunnel"),
      install: installIp,
      optional: true,
    },
    {
      purpose: "switch off the offloads that damage tunnelled packets on some network cards",
      result: shell("ethtool --show-features lo"),
      install: "Install the package ethtool.",
      optional: true,
    },
  ];
}

/** All rules reach their programs through standard input. */
async function checkInput(host: Machine, signal: AbortSignal): Promise<Conflict | undefined> {
  try {
    await host.run(["true"], { signal, input: "\n" });
    return undefined;
  } catch (error) {
    if (!(error instanceof AppError) || error.remedy === undefined) throw error;
    const message = `the input for programs cannot be written to /dev/shm (${errorText(error.cause)})`;
    return { message, remedy: error.remedy };
  }
}

async function checkProxyMode(
  { firewall, proxyMode }: NetworkNeeds,
  { paths }: Machine,
): Promise<Conflict | undefined> {
  if (proxyMode === undefined) return undefined;
  if (proxyMode !== "nftables") {
    if (firewall === "iptables") return undefined;
    return {
      message: `kube-proxy's --proxy-mode=${proxyMode} needs iptables, which does not work on this machine`,
      remedy: `Remove this argument, or install the package iptables. ${installKernelModules}`,
    };
  }
  const release = (await readTextOrEmpty(join(paths.root, "proc/sys/kernel/osrelease"))).trim();
  if (!/^(4\.|5\.(\d|1[0-2])\.)/.test(release)) return undefined;
  return {
    message: `kube-proxy needs Linux 5.13 or newer for nftables, and this machine has ${release}`,
    remedy: "Upgrade the kernel, or use iptables.",
  };
}

/** Loading the module would send the traffic of all bridges through the firewall, so this only looks for it. */
async function checkBridgeFilter(host: Machine, signal: AbortSignal): Promise<Conflict | undefined> {
  if (await hasBridgeFilter(host)) return undefined;
  try {
    await host.run(["modprobe", "--dry-run", "br_netfilter"], { signal });
    return undefined;
  } catch {
    signal.throwIfAborted();
    return {
      message: "the kernel module br_netfilter is missing, which Services and NetworkPolicies need between Pods",
      remedy: `${installKernelModules} In a container, run 'modprobe br_netfilter' on its host.`,
    };
  }
}

/** True when br_netfilter is loaded or built in. */
export async function hasBridgeFilter({ paths }: Pick<Host, "paths">): Promise<boolean> {
  // Older kernels have the settings only outside of containers.
  const places = ["proc/sys/net/bridge", "sys/module/br_netfilter"];
  return (await Promise.all(places.map((place) => exists(join(paths.root, place))))).includes(true);
}
