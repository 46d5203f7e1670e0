import { readFile } from "node:fs/promises";
import { join } from "node:path";
import type { Host } from "../../hosts/types.ts";

const file = "/var/lib/watchdog";
const timeoutMs = 12_000;

const setUp = `#!/bin/sh
set -e
rm -f /run/systemd/container
mount -t tmpfs watchdog /sys/class/watchdog
mkdir -p /sys/class/watchdog/watchdog0
echo 0 >/sys/class/watchdog/watchdog0/nowayout
echo 60 >/sys/class/watchdog/watchdog0/timeout
: >${file}
ln -sf ${file} /dev/watchdog0
mount --bind /etc/watchdog/wdctl "$(command -v wdctl)"
`;
const unit = `[Unit]
DefaultDependencies=no
Before=sysinit.target
[Service]
Type=oneshot
ExecStart=/etc/watchdog/set-up
[Install]
WantedBy=sysinit.target
`;
const wdctl = '#!/bin/sh\necho "$2" >/sys/class/watchdog/watchdog0/timeout\necho MAGICCLOSE\n';

export interface StandInWatchdog extends Disposable {
  /** False after the "magic close", and before the first keep-alive. */
  isRunning(): Promise<boolean>;
  /** How often it has cut the host's power. */
  resets(): number;
}

/**
 * A stand-in for a watchdog, because test hosts share the machine's kernel. Its device is a file, and this process cuts the
 * host's power when the file stops growing. The kernel needs `CONFIG_WATCHDOG_CORE`, for the directory in /sys.
 */
export async function addWatchdog(host: Host): Promise<StandInWatchdog> {
  await host.writeFile("/etc/watchdog/set-up", setUp, 0o755);
  await host.writeFile("/etc/watchdog/wdctl", wdctl, 0o755);
  await host.writeFile("/etc/systemd/system/stand-in-watchdog.service", unit);
  await host.run("systemctl", "enable", "--now", "stand-in-watchdog");
  const written = (): Promise<string> => readFile(join(host.root, file), "utf8");
  let last = { length: 0, at: 0 };
  let resets = 0;

  async function look(): Promise<void> {
    const text = await written();
    if (text.length !== last.length || !host.isOn) last = { length: text.length, at: performance.now() };
    if (!text.endsWith(".") || performance.now() - last.at < timeoutMs) return;
    last = { ...last, at: performance.now() };
    await host.cutPower();
    resets++;
  }

  const timer = setInterval(() => void look(), 250);
  return {
    isRunning: async () => (await written()).endsWith("."),
    resets: () => resets,
    [Symbol.dispose]: () => clearInterval(timer),
  };
}
