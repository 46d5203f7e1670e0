import { parseSubnet } from "./addresses.ts";
import { exec } from "./exec.ts";
import { findTool, type Network } from "./network.ts";

export interface RouterOptions {
  /** The network that stands for the Internet. */
  readonly outside: Network;
  /** The router's address there. Hosts of the inner network are masqueraded with it. */
  readonly address: string;
  /** 1:1 NAT, as in a cloud: the outer address of a host, by its own address. Only these hosts accept connections from outside. */
  readonly publicAddresses?: Readonly<Record<string, string>>;
  /** A directory like /usr with nft, for machines without it. */
  readonly toolsDir?: string | undefined;
}

/** A NAT router for IPv4. It is removed with its inner network. */
export interface Router {
  /** Takes another outer address and forgets its connections, as a home router does when it reconnects. */
  changeAddress(address: string): Promise<void>;
  /** Drops all UDP packets between the two networks, or lets them pass again. */
  blockUdp(blocked: boolean): Promise<void>;
}

/** Makes the switch of a network a NAT router. Several inner networks can have the same subnet. */
export async function createRouter(inside: Network, options: RouterOptions): Promise<Router> {
  const { outside, publicAddresses = {} } = options;
  const { prefix } = parseSubnet(outside.ipv4Subnet);
  const { port } = outside.reserve(options.address);
  const mapped = Object.entries(publicAddresses);
  const ip = (network: Network, commands: readonly string[]) =>
    exec("ip", ["-n", network.netns, "-batch", "-"], { stdin: commands.join("\n") });
  const { program, env } = findTool("nft", options.toolsDir);
  const nft = (commands: string) => exec("ip", ["netns", "exec", inside.netns, program, commands], { env });

  async function takeAddress(address: string): Promise<void> {
    await ip(inside, [
      // The kernel deletes the masqueraded connections of an address with it.
      "addr flush dev wan",
      ...[address, ...mapped.map(([, outer]) => outer)].map((each) => `addr add ${each}/${prefix} dev wan`),
      `route replace default via ${outside.gateway}`,
    ]);
  }

  await ip(outside, [
    `link add ${port} type veth peer name wan netns ${inside.netns}`,
    `link set ${port} master br0 up`,
  ]);
  await ip(inside, ["link set wan up"]);
  await nft(`table ip router {
    chain in {
      type nat hook prerouting priority dstnat;
      ${mapped.map(([own, outer]) => `iifname "wan" ip daddr ${outer} dnat to ${own}`).join("\n")}
    }
    chain out {
      type nat hook postrouting priority srcnat;
      ${mapped.map(([own, outer]) => `oifname "wan" ip saddr ${own} snat to ${outer}`).join("\n")}
      oifname "wan" masquerade
    }
    chain input { type filter hook input priority filter; iifname "wan" ct state new drop; }
    chain forward { type filter hook forward priority filter; iifname "wan" ct state new ct status & dnat == 0 drop; }
    chain blocked { type filter hook forward priority filter; }
  }`);
  await takeAddress(options.address);
  return {
    changeAddress: takeAddress,
    blockUdp: async (blocked) => {
      const rules = ["iifname", "oifname"].map(
        (side) => `add rule ip router blocked ${side} "wan" ip protocol udp drop`,
      );
      await nft(["flush chain ip router blocked", ...(blocked ? rules : [])].join("; "));
    },
  };
}
