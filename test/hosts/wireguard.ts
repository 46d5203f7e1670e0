import { join } from "node:path";
import { obtainPackages } from "../../packaging/upstream/obtain-packages.ts";
import type { Host } from "./types.ts";

const wish = { suites: ["bookworm"], minimum: "0~", packages: ["wireguard-go", "wireguard-tools"] };

/** A layer for /usr with `wg` and `wireguard-go`, from Debian's packages. */
export async function wireguardLayer(): Promise<string> {
  const unpacked = await obtainPackages(
    "wireguard",
    wish,
    async ({ debian, directory }) => (await debian.unpack(wish, directory)).version,
  );
  return join(unpacked, "usr");
}

/**
 * Provides k8sd's WireGuard interface with wireguard-go, because the kernel that hosts share may have no WireGuard. Unlike the
 * kernel's interface, this one comes back empty after k8sd has deleted it.
 */
export async function provideWireguard(host: Pick<Host, "run" | "writeFile">): Promise<void> {
  const unit = `[Unit]
Before=k8sd.service
StartLimitIntervalSec=0
[Service]
ExecStart=/usr/bin/wireguard-go -f k8sd-wireguard
ExecStartPost=/bin/sh -c 'until wg show k8sd-wireguard >/dev/null 2>&1; do sleep 0.1; done'
Environment=LOG_LEVEL=error
Restart=always
[Install]
WantedBy=multi-user.target
`;
  await host.writeFile("/etc/systemd/system/wireguard-go.service", unit);
  await host.run("systemctl", "enable", "--now", "wireguard-go");
}
