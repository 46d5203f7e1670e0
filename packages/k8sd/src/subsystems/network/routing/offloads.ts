import { readlink } from "node:fs/promises";
import { basename, join } from "node:path";
import { namesIn } from "@k8sd/lib/read-file.ts";
import type { Host } from "../../../core/host/host.ts";

/** Switching this off also ends segmentation offload, without which a tunnel is several times slower. */
const feature = "tx-checksum-ip-generic";

/** VMware's network card damages or drops VXLAN packets, depending on the port and the hypervisor's version. */
const brokenDrivers: readonly string[] = ["vmxnet3"];

/**
 * True when this machine is known to send wrong checksums through tunnels with offloads.
 * @param kernel as `uname -r` prints it
 */
export async function hasBrokenOffloads(root: string, kernel: string): Promise<boolean> {
  const [major = 0, minor = 0] = kernel.split(".").map((part) => Number.parseInt(part, 10));
  // Before Linux 5.7, NAT broke the checksum of a tunnel's packets.
  if (major < 5 || (major === 5 && minor < 7)) return true;
  // All cards count, because the node's address may be on a bond or a VLAN above one.
  const links = join(root, "sys/class/net");
  const drivers = (await namesIn(links)).map((name) => readlink(join(links, name, "device/driver")).catch(() => ""));
  return (await Promise.all(drivers)).some((driver) => brokenDrivers.includes(basename(driver)));
}

/** Does nothing when the interface is gone. @throws without `ethtool` */
export async function setOffloads(
  link: string,
  state: "on" | "off",
  host: Pick<Host, "run">,
  signal: AbortSignal,
): Promise<void> {
  await host.run(["ethtool", "-K", link, feature, state], { signal, okExitCodes: [1] });
}

/** @throws without `ethtool` */
export async function hasOffloads(link: string, host: Pick<Host, "run">, signal: AbortSignal): Promise<boolean> {
  const { stdout } = await host.run(["ethtool", "-k", link], { signal, okExitCodes: [1] });
  return stdout.includes(`${feature}: on`);
}
