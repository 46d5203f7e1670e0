import { readFileSync } from "node:fs";
import { isIpv6 } from "@k8sd/lib/ip.ts";
import type { Host, NetworkInterface } from "./host.ts";
import type { Paths } from "./paths.ts";

/** Where keepalived puts the control planes' virtual IP on this machine. */
export interface Placement {
  readonly address: string;
  readonly device: string;
  /** The node's own address in that network. */
  readonly source: string;
}

/** Without a network, the kernel does not choose the address as the source of connections. */
export const withPrefix = (address: string): string => `${address}/${isIpv6(address) ? 128 : 32}`;

/** The first line of keepalived's configuration, which so records what k8sd has to remove. */
export const placementLine = ({ address, device, source }: Placement): string =>
  `# Written by k8sd for ${address} on ${device} beside ${source}`;

/** Undefined while keepalived is not set up. */
export function readPlacement({ keepalived }: Pick<Paths, "keepalived">): Placement | undefined {
  try {
    const text = readFileSync(keepalived.config, "utf8");
    const [, address, device, source] = /^# Written by k8sd for (\S+) on (\S+) beside (\S+)/.exec(text) ?? [];
    return address && device && source ? { address, device, source } : undefined;
  } catch {
    // A broken disk must not hide the machine's interfaces either.
    return undefined;
  }
}

export function withoutVirtualIp(
  interfaces: readonly NetworkInterface[],
  placement: Placement | undefined,
): readonly NetworkInterface[] {
  return interfaces.map((nic) => {
    const addresses = nic.addresses.filter(({ address }) => address !== placement?.address);
    return addresses.length === nic.addresses.length ? nic : { ...nic, addresses };
  });
}

/** A keepalived that was killed leaves the address behind. */
export async function deleteVirtualIp({ paths, run }: Pick<Host, "paths" | "run">, signal: AbortSignal): Promise<void> {
  const placement = readPlacement(paths);
  if (placement === undefined) return;
  const { address, device } = placement;
  // Fails without the interface or the address.
  await run(["ip", "address", "delete", withPrefix(address), "dev", device], { signal, okExitCodes: [1, 2] });
}
