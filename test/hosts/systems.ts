import { existsSync } from "node:fs";
import { join } from "node:path";
import { type DebianSystem, obtainDebianSystem } from "../../packaging/upstream/debian-system.ts";

/** The programs of a small server, and those of the host layer in this system's versions. */
const systems = {
  "debian-13": {
    suite: "trixie",
    packages: [
      ...[
        "systemd",
        "systemd-sysv",
        "dbus",
        "ca-certificates",
        "curl",
        "iproute2",
        "kmod",
        "procps",
        "xz-utils",
        "zstd",
      ],
      ...["iptables", "nftables", "conntrack", "ipset", "busybox-static", "iputils-ping", "ethtool", "strace"],
      "libfaketime",
    ],
  },
} as const satisfies Record<string, DebianSystem>;

export type SystemName = keyof typeof systems;

/**
 * Gets the system whose /usr and /etc a host has instead of the machine's.
 * @returns its root directory; undefined for the machine's own system
 */
export async function obtainSystem(
  name: string | undefined = process.env.K8SD_SYSTEM || undefined,
): Promise<string | undefined> {
  if (name === undefined) return undefined;
  if (!Object.hasOwn(systems, name)) {
    throw new Error(`cannot use the system "${name}": set K8SD_SYSTEM to ${Object.keys(systems).join(" or ")}`);
  }
  return obtainDebianSystem(name, systems[name as SystemName]);
}

/** The host layer would hide a system's own firewall programs, which are the reason to test on that system. */
export function withoutHostLayer(usrLayers: readonly string[]): readonly string[] {
  return usrLayers.filter((layer) => !["sbin/nft", "bin/busybox"].every((file) => existsSync(join(layer, file))));
}
