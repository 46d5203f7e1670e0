import { randomBytes } from "node:crypto";
import {
  copyFileSync,
  existsSync,
  lstatSync,
  mkdirSync,
  readdirSync,
  readFileSync,
  symlinkSync,
  writeFileSync,
} from "node:fs";
import { join } from "node:path";
import { exec } from "./exec.ts";

export interface SkeletonOptions {
  readonly name: string;
  readonly addresses: readonly string[];
  readonly systemd: boolean;
  /** Root directory of the host's system; undefined for the machine's. */
  readonly system: string | undefined;
}

/** Units that would change the machine's devices, clock or kernel, or that need a user. */
const maskedUnits = [
  "systemd-udevd.service",
  "systemd-udev-trigger.service",
  "systemd-udevd-control.socket",
  "systemd-udevd-kernel.socket",
  "systemd-modules-load.service",
  "systemd-sysctl.service",
  "systemd-logind.service",
  "systemd-timesyncd.service",
  "systemd-resolved.service",
  "systemd-networkd.service",
  "systemd-journald-audit.socket",
  "systemd-ask-password-console.path",
  "systemd-ask-password-wall.path", // .path units need inotify instances, which are limited on the machine
  "dev-hugepages.mount",
  "dev-mqueue.mount",
  "sys-kernel-debug.mount",
  "sys-kernel-tracing.mount",
  "sys-kernel-config.mount",
  "sys-fs-fuse-connections.mount",
  "proc-sys-fs-binfmt_misc.automount",
  "modprobe@.service",
  "getty.target",
];

/** Creates the disk of a new host, without /usr, which is mounted at the boot. */
export async function writeSkeleton(root: string, options: SkeletonOptions): Promise<void> {
  for (const dir of [
    "etc/systemd/system",
    "etc/systemd/journald.conf.d",
    "etc/systemd/system.conf.d",
    "usr",
    "var/lib",
    "var/log/journal",
  ]) {
    mkdirSync(join(root, dir), { recursive: true });
  }
  for (const dir of ["run", "proc", "sys", "dev", "root", "home", "opt", "mnt", "srv"]) {
    mkdirSync(join(root, dir), { recursive: true });
  }
  for (const dir of ["tmp", "var/tmp"]) mkdirSync(join(root, dir), { recursive: true, mode: 0o1777 });
  symlinkSync("/run", join(root, "var/run"));
  for (const link of ["bin", "sbin", "lib", "lib32", "lib64", "libx32"]) {
    if (lstatSync(join(options.system ?? "/", link), { throwIfNoEntry: false })?.isSymbolicLink())
      symlinkSync(`usr/${link}`, join(root, link));
  }
  const etc = join(root, "etc");
  await (options.system === undefined ? copyMachineEtc(etc) : copySystemEtc(options.system, etc));
  writeIdentity(etc, options);
  if (options.systemd) writeSystemdSettings(join(root, "etc/systemd"));
}

/** Without the services and timers that its packages have enabled, as on other hosts. */
async function copySystemEtc(system: string, etc: string): Promise<void> {
  const names = readdirSync(join(system, "etc")).filter((name) => name !== "systemd");
  await exec("cp", ["-a", ...names.map((name) => join(system, "etc", name)), etc]);
}

async function copyMachineEtc(etc: string): Promise<void> {
  symlinkSync("../usr/lib/os-release", join(etc, "os-release"));
  const copied = [
    "ld.so.cache",
    "ld.so.conf",
    "ld.so.conf.d",
    "nsswitch.conf",
    "services",
    "protocols",
    "alternatives",
  ];
  const present = copied.map((each) => join("/etc", each)).filter((each) => existsSync(each));
  await exec("cp", ["-a", ...present, etc]);
  if (existsSync("/etc/ssl/openssl.cnf")) {
    mkdirSync(join(etc, "ssl"));
    copyFileSync("/etc/ssl/openssl.cnf", join(etc, "ssl/openssl.cnf"));
  }
  // Only system users, without passwords.
  writeFileSync(join(etc, "passwd"), systemEntries("/etc/passwd"));
  writeFileSync(join(etc, "group"), systemEntries("/etc/group"));
  writeFileSync(join(etc, "shadow"), "root:*:19000::::::\n", { mode: 0o640 });
}

function writeIdentity(etc: string, { name, addresses }: SkeletonOptions): void {
  writeFileSync(join(etc, "hostname"), `${name}\n`);
  const hosts = [
    "127.0.0.1 localhost",
    "::1 localhost ip6-localhost",
    ...addresses.map((address) => `${address} ${name}`),
  ];
  writeFileSync(join(etc, "hosts"), `${hosts.join("\n")}\n`);
  writeFileSync(join(etc, "machine-id"), `${randomBytes(16).toString("hex")}\n`, { mode: 0o444 });
  writeFileSync(join(etc, "resolv.conf"), ""); // kubelet requires the file
}

function systemEntries(file: string): string {
  const lines = readFileSync(file, "utf8").trim().split("\n");
  const isSystem = (id: number) => id < 1000 || id === 65534;
  return `${lines.filter((line) => isSystem(Number(line.split(":")[2]))).join("\n")}\n`;
}

function writeSystemdSettings(dir: string): void {
  for (const unit of maskedUnits) symlinkSync("/dev/null", join(dir, "system", unit));
  symlinkSync("/usr/lib/systemd/system/multi-user.target", join(dir, "system/default.target"));
  writeFileSync(
    join(dir, "journald.conf.d/host.conf"),
    "[Journal]\nReadKMsg=no\nAudit=no\nStorage=persistent\nRateLimitBurst=0\nSystemMaxUse=256M\n",
  );
  // Shorter than the default of 90 s, so that a hanging service does not delay the end of a test.
  writeFileSync(join(dir, "system.conf.d/host.conf"), "[Manager]\nDefaultTimeoutStopSec=10s\n");
}
