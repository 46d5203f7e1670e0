import { contains, isIpv6, parseCidr, parseIp } from "@k8sd/lib/ip.ts";
import { globalAddresses, nodeIps, type OwnAddress, usableAddresses } from "../../core/config/choose-node-address.ts";
import type { NetworkInterface } from "../../core/host/host.ts";
import type { Home, LocalNode } from "../../core/node/record.ts";

export interface NewAddress {
  readonly address: string;
  /** False when the right address may still appear. */
  readonly certain: boolean;
  /** True when an administrator chose the address. */
  readonly returns?: true;
}

/** Interfaces of hardware, by the names that the kernel and udev give. A VPN, bond or bridge that is missing comes back. */
const hardware = /^(eth|en|ib|wl)/;

/** Describes where a node is now; undefined while the machine does not have its address. */
export function homeOf(addresses: readonly string[], interfaces: readonly NetworkInterface[]): Home | undefined {
  const all = globalAddresses(interfaces);
  const own = addresses.flatMap((address) => all.find((each) => each.address === address) ?? []);
  const [first] = own;
  if (first === undefined || first.address !== addresses[0]) return undefined;
  return { nic: first.nic, addresses: own.map(({ address, prefix }) => `${address}/${prefix}`) };
}

/**
 * Finds the address to which a node moves by itself; undefined when it stays or waits. It returns to the address that
 * an administrator chose, or follows a change on the same interface. It takes the address of another interface only on
 * new hardware, which does not have the old one.
 * @param links names of all interfaces, also of those without an address
 */
export function newAddress(
  { spec, home }: Pick<LocalNode, "spec" | "home">,
  interfaces: readonly NetworkInterface[],
  defaultRoutes: readonly string[],
  links: readonly string[] = [],
): NewAddress | undefined {
  if (spec.behindNat) return undefined;
  const [old = "", second] = spec.addresses;
  const all = globalAddresses(interfaces);
  const has = (wanted: string) => interfaces.some((nic) => nic.addresses.some(({ address }) => address === wanted));
  const [chosen, chosenSecond] = (home?.addresses ?? []).map((text) => text.split("/")[0] ?? "");
  if (chosen !== undefined && chosen !== old && has(chosen)) return { address: chosen, certain: true, returns: true };
  if (has(old)) {
    const isDual = nodeIps(old, interfaces).length > 1;
    if (second === undefined) return chosenSecond !== undefined && isDual ? { address: old, certain: true } : undefined;
    // The address of the other IP family has changed or appears late. The node keeps its first address.
    return has(second) ? undefined : { address: old, certain: isDual };
  }
  const sameFamily = ({ address }: OwnAddress) => isIpv6(address) === isIpv6(old);
  const onRoute = ({ nic }: OwnAddress) => defaultRoutes.includes(nic);
  const isReplaced =
    home?.nic !== undefined && hardware.test(home.nic) && links.length > 0 && !links.includes(home.nic);
  // An earlier version did not record the interface.
  if (home?.nic === undefined || isReplaced) {
    const found = usableAddresses(interfaces).find((own) => sameFamily(own) && onRoute(own));
    return found && { address: found.address, certain: !isReplaced };
  }
  const network = parseCidr(home.addresses[0] ?? "");
  // An address without a network moves between machines, such as a virtual IP of keepalived.
  const isVirtual = ({ prefix, address }: OwnAddress) =>
    prefix === (isIpv6(address) ? 128 : 32) && prefix !== network?.prefix;
  const candidates = all.filter((own) => own.nic === home.nic && sameFamily(own) && !isVirtual(own));
  const isNear = ({ address }: OwnAddress): boolean => {
    const ip = parseIp(address);
    return ip !== undefined && network !== undefined && contains(network, ip);
  };
  const found = candidates.find(isNear) ?? candidates[0];
  return found && { address: found.address, certain: isNear(found) && onRoute(found) };
}

export const peerAdvice = "If the control planes have new addresses too, add '--peer NAME=ADDRESS' for one of them";

/** Says that the machine does not have the node's address, and what to do when it does not come back. */
export function missingAddress(
  { spec, home }: Pick<LocalNode, "spec" | "home">,
  interfaces: readonly NetworkInterface[],
): string | undefined {
  const [own = ""] = spec.addresses;
  if (interfaces.some((nic) => nic.addresses.some(({ address }) => address === own))) return undefined;
  if (spec.behindNat) return `WireGuard's interface does not have the node's address ${own}. Look at the log of k8sd`;
  const where = home?.nic === undefined ? "no interface" : `the interface ${home.nic}`;
  const verb = home?.nic === undefined ? "has" : "does not have";
  const others = usableAddresses(interfaces).map(({ address, nic }) => `${address} (${nic})`);
  const choice = others.length === 0 ? "" : `; this machine has ${others.join(", ")}`;
  // A worker gets the certificates for its new address from a control plane.
  const peer = spec.role === "worker" ? `. ${peerAdvice}` : "";
  return `${where} ${verb} the node's address ${own}, and k8sd waits for it. If it changed for good, run 'k8s set-address ADDRESS'${choice}${peer}`;
}
