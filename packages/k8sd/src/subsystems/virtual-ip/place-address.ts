import { contains, parseCidr, parseIp } from "@k8sd/lib/ip.ts";
import { globalAddresses } from "../../core/config/choose-node-address.ts";
import type { NetworkInterface } from "../../core/host/host.ts";
import { deviceOf } from "../../core/host/interfaces.ts";
import type { Placement } from "../../core/host/virtual-ip.ts";

/** Why a control plane cannot serve an address of the API. */
export interface Obstacle {
  readonly reason: string;
  readonly remedy: string;
}

export interface Place extends Placement {
  isInNetwork(address: string): boolean;
}

/** Finds the interface for the virtual IP. It moves by ARP, so it has to be in the network of one of the node's addresses. */
export function placeAddress(
  address: string,
  nodeAddresses: readonly string[],
  interfaces: readonly NetworkInterface[],
): Place | Obstacle {
  const all = globalAddresses(interfaces);
  const taken = all.find((each) => each.address === address);
  if (taken !== undefined) {
    return { reason: `its interface ${taken.nic} has ${address} already`, remedy: "Choose an unused address." };
  }
  const own = all.filter((each) => nodeAddresses.includes(each.address));
  for (const { address: source, prefix, nic } of own) {
    const network = parseCidr(`${source}/${prefix}`);
    const isInNetwork = (text: string): boolean => {
      const ip = parseIp(text);
      if (ip === undefined || network === undefined || !contains(network, ip)) return false;
      return ip.value !== network.first && (ip.family === 6 || ip.value !== network.last);
    };
    if (isInNetwork(address)) return { address, device: deviceOf(nic), source, isInNetwork };
  }
  if (own.length === 0) return { reason: "no interface has the node's address", remedy: "Connect it to its network." };
  const networks = own.map((each) => `${each.address}/${each.prefix}`).join(", ");
  return {
    reason: `${address} is no host address in its network (${networks})`,
    remedy: "Choose an address in a network of all control planes, or use a load balancer with api.address.",
  };
}
