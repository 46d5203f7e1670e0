import { poll } from "@k8sd/lib/wait.ts";
import { keepalivedLayer } from "./hosts/keepalived.ts";
import type { Host } from "./hosts/types.ts";
import type { Staged } from "./stage.ts";

/** The programs for control planes that can hold a virtual IP. */
export async function withKeepalived(staged: Staged): Promise<Staged> {
  return { ...staged, usrLayers: [await keepalivedLayer(), ...staged.usrLayers] };
}

/** An address of the host's network that no host gets. */
export const freeAddress = (host: Host, last = 200): string => host.address.replace(/\d+$/, String(last));

/** Those of these running hosts that have the address. */
export async function holdersOf(address: string, hosts: readonly Host[]): Promise<readonly Host[]> {
  const found = await Promise.all(hosts.map((host) => host.run("ip", "-oneline", "address", "show", "to", address)));
  return hosts.filter((_host, index) => found[index]?.stdout !== "");
}

/** Waits until exactly one of these running hosts has the address. */
export function awaitHolder(address: string, hosts: readonly Host[]): Promise<Host> {
  const onlyHolder = async (): Promise<Host | undefined> => {
    const holders = await holdersOf(address, hosts);
    return holders.length === 1 ? holders[0] : undefined;
  };
  const signal = new AbortController().signal;
  return poll(onlyHolder, { what: `see one holder of ${address}`, deadlineMs: 90_000, intervalMs: 250, signal });
}

/** Waits until these control planes take part in the election with a healthy API server. */
export async function awaitStandby(hosts: readonly Host[]): Promise<void> {
  const script =
    'until systemctl is-active -q k8s-k8s-virtual-ip && [ "$(cat /run/k8sd-keepalived.health)" = 0 ]; do sleep 0.5; done';
  await Promise.all(hosts.map((host) => host.run("timeout", "120", "sh", "-c", script)));
}

/**
 * Gives a cluster a virtual IP, and waits until each control plane could take it.
 * @param controlPlanes created with `withKeepalived`
 * @returns the address, its holder, and the administrator's kubeconfig for it
 */
export async function setVirtualIp(controlPlanes: readonly [Host, ...Host[]], address = freeAddress(controlPlanes[0])) {
  await controlPlanes[0].run("k8s", "set", `api.virtual-ip=${address}`);
  const { stdout: kubeconfig } = await controlPlanes[0].run("k8s", "config");
  await awaitStandby(controlPlanes);
  return { address, holder: await awaitHolder(address, controlPlanes), kubeconfig };
}
