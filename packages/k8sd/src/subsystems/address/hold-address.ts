import { join } from "node:path";
import { isDeepStrictEqual } from "node:util";
import { contains, isIpv6, parseCidr, parseIp } from "@k8sd/lib/ip.ts";
import { exists, readTextOrEmpty } from "@k8sd/lib/read-file.ts";
import type { Logger } from "pino";
import { globalAddresses } from "../../core/config/choose-node-address.ts";
import { holdingLink } from "../../core/host/holding-link.ts";
import type { Host, NetworkInterface } from "../../core/host/host.ts";
import { deviceOf } from "../../core/host/interfaces.ts";
import type { Self } from "../../core/node/record.ts";
import type { Controller } from "../../core/operations/controller.ts";

export interface HoldAddressDeps {
  readonly host: Pick<Host, "interfaces" | "run" | "paths">;
  readonly active: () => Self | undefined;
  readonly members: () => readonly { readonly id: string }[];
  readonly log: Pick<Logger, "info">;
}

const peerLink = `${holdingLink}-p`;
const periodMs = 5_000;
/** Short, so that the address is free before a DHCP client asks for one. */
const holdingMs = 500;

/** The interfaces without the one that holds the node's addresses. */
export const realInterfaces = (all: readonly NetworkInterface[]): readonly NetworkInterface[] =>
  all.filter(({ name }) => name !== holdingLink);

export const heldAddresses = (all: readonly NetworkInterface[]): readonly string[] =>
  globalAddresses(all.filter(({ name }) => name === holdingLink)).map(({ address }) => address);

/**
 * Linux answers ARP requests for all its addresses on every interface. So a node holds none while it is connected to a network in
 * which another machine may have it by now.
 * @param hasLink true when the node's own interface has a carrier
 */
export function addressesToHold(
  addresses: readonly string[],
  interfaces: readonly NetworkInterface[],
  hasLink: boolean,
): readonly string[] {
  const networks = realInterfaces(interfaces).flatMap((nic) =>
    nic.addresses.flatMap(({ address, prefix }) => parseCidr(`${address}/${prefix}`) ?? []),
  );
  const isFree = (address: string): boolean => {
    const ip = parseIp(address);
    return ip !== undefined && !networks.some((network) => contains(network, ip));
  };
  return hasLink || !isFree(addresses[0] ?? "") ? [] : addresses.filter(isFree);
}

/** Keeps a single node working without a link: Pods reach the API server at the node's address, and the API server kubelet. */
export function holdAddress({ host, active, members, log }: HoldAddressDeps): Controller {
  const linkFile = (name: string, file = ""): string => join("/sys/class/net", deviceOf(name), file);
  /** Empty for an interface that is down or gone. */
  const read = async (name: string, file: string): Promise<string> =>
    (await readTextOrEmpty(linkFile(name, file)).catch(() => "")).trim();

  async function hold(addresses: readonly string[], nic: string, signal: AbortSignal): Promise<void> {
    // New Pods get the MTU of the interface with the node's address.
    const mtu = (await read(nic, "mtu")) || "1500";
    const commands = [
      // Not every kernel has `dummy`, and an empty bridge loses its carrier when udev sets its MAC address.
      `link add ${holdingLink} mtu ${mtu} type veth peer name ${peerLink} mtu ${mtu}`,
      `link set ${peerLink} up`,
      ...addresses.map((address) => `address add ${address} dev ${holdingLink}${isIpv6(address) ? " nodad" : ""}`),
      `link set ${holdingLink} up`,
    ];
    for (const command of commands) await host.run(["ip", ...command.split(" ")], { signal });
    log.info({ addresses, nic }, "Holding the node's address while offline");
  }

  return {
    name: "hold-address",
    reconcile: async (signal) => {
      // A node with a root of its own does not change the machine's interfaces.
      if (host.paths.root !== "/") return periodMs;
      const self = active();
      const nic = self?.node.home?.nic;
      const isSingle = self?.node.role === "control-plane" && members().every(({ id }) => id === self.id);
      const interfaces = host.interfaces();
      const wanted =
        isSingle && nic !== undefined
          ? addressesToHold(self.node.addresses, interfaces, (await read(nic, "carrier")) === "1")
          : [];
      if (wanted.length > 0 && isDeepStrictEqual(heldAddresses(interfaces).toSorted(), wanted.toSorted()))
        return holdingMs;
      if (await exists(linkFile(holdingLink))) {
        await host.run(["ip", "link", "delete", holdingLink], { signal, okExitCodes: [1] });
        log.info("Released the held address");
      }
      if (wanted.length === 0 || nic === undefined) return periodMs;
      await hold(wanted, nic, signal);
      return holdingMs;
    },
  };
}
