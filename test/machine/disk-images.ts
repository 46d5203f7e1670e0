import { chmod, copyFile, cp, mkdir, readdir, readFile, symlink, writeFile } from "node:fs/promises";
import { join } from "node:path";
import { cacheKey } from "../../packaging/upstream/cache.ts";
import { type Command, runCommand } from "../../packaging/upstream/run-command.ts";
import { createDebian, sourcesFile } from "../../packaging/upstream/sources/debian.ts";
import type { Kernel, KernelContext } from "./kernel.ts";

export interface RootImage {
  /** An ext4 file system with Debian. Machines do not change it. */
  readonly image: string;
  /** The private key that opens root's shell by SSH. */
  readonly sshKey: string;
}

const suite = "bookworm";
/** The packages that README.md asks for, and what makes a machine that a test can log in to. */
const packages = [
  ...[
    "iptables",
    "nftables",
    "conntrack",
    "ipset",
    "ethtool",
    "wireguard-tools",
    "socat",
    "iproute2",
    "ca-certificates",
    "kmod",
    "procps",
  ],
  ...["systemd-sysv", "dbus", "udev", "openssh-server", "curl", "openssl"],
];
const left = ["doc", "man", "locale"].map((name) => `--dpkgopt=path-exclude=/usr/share/${name}/*`);
const guestFiles = join(import.meta.dirname, "guest");
const deadlineMs = 600_000;

/** Makes a file system with Debian and the kernel's modules, once. */
export async function obtainRootImage(kernel: Kernel, context: KernelContext): Promise<RootImage> {
  const { cache, archive, signal } = context;
  const run = (program: string, args: readonly string[], rest: Partial<Command> = {}) =>
    runCommand({ program, args, signal, deadlineMs, ...rest });
  const files = await Promise.all(
    (await readdir(guestFiles)).toSorted().map((name) => readFile(join(guestFiles, name), "utf8")),
  );
  const key = cacheKey("machine-root", [kernel.key, suite, packages, files]);
  await cache.obtain("parts", key, async (directory) => {
    context.report("machine-root: installing Debian into an image");
    await using scratch = await cache.scratch();
    const debian = createDebian({ archive, directory: join(scratch.path, "apt"), signal }, { run: runCommand });
    const tool = join(scratch.path, "mmdebstrap");
    await debian.unpack({ suites: [suite], packages: ["mmdebstrap"], minimum: "0" }, tool);
    const sources = join(scratch.path, "debian.sources");
    await writeFile(sources, sourcesFile(suite, archive));
    const tree = join(scratch.path, "tree");
    const include = `--include=${packages.join(",")}`;
    // mmdebstrap looks for its other programs on the search path.
    const env = { PATH: `${tool}/usr/bin:${process.env.PATH}` };
    await run("mmdebstrap", ["--quiet", "--variant=minbase", include, ...left, suite, tree, sources], { env });
    await run("ssh-keygen", ["-q", "-t", "ed25519", "-N", "", "-f", join(directory, "key")]);
    await configure(tree, join(directory, "key.pub"));
    await cp(kernel.modules, join(tree, "usr/lib/modules"), { recursive: true });
    // modprobe finds no module without this index, which a build makes only where kmod is installed.
    for (const version of await readdir(kernel.modules)) await run("chroot", [tree, "depmod", version]);
    await run("mke2fs", ["-q", "-t", "ext4", "-L", "root", "-d", tree, join(directory, "root.ext4"), "8G"]);
    return { source: "debian", version: suite };
  });
  return { image: join(cache.path("parts", key), "root.ext4"), sshKey: join(cache.path("parts", key), "key") };
}

async function configure(tree: string, publicKey: string): Promise<void> {
  await writeFile(join(tree, "etc/fstab"), await readFile(join(guestFiles, "fstab")));
  await writeFile(join(tree, "etc/hosts"), "127.0.0.1 localhost\n::1 localhost\n");
  // systemd gives each machine its own ID at the first boot.
  await writeFile(join(tree, "etc/machine-id"), "");
  for (const each of ["snap/k8s/current", "root/.ssh", "var/log/journal", "etc/systemd/system/sysinit.target.wants"]) {
    await mkdir(join(tree, each), { recursive: true });
  }
  await copyFile(publicKey, join(tree, "root/.ssh/authorized_keys"));
  await chmod(join(tree, "root/.ssh/authorized_keys"), 0o600);
  const units = join(tree, "etc/systemd/system");
  await copyFile(join(guestFiles, "processor-speed.service"), join(units, "processor-speed.service"));
  const wanted = [
    join(units, "processor-speed.service"),
    "/usr/lib/systemd/system/systemd-network-generator.service",
    "/usr/lib/systemd/system/systemd-networkd.service",
  ];
  for (const unit of wanted) {
    const name = unit.slice(unit.lastIndexOf("/") + 1);
    await symlink(unit.replace(tree, ""), join(units, "sysinit.target.wants", name));
  }
}

/** Makes a read-only drive from a directory. */
export async function makeDrive(directory: string, image: string, label: string, signal: AbortSignal): Promise<void> {
  const run = (program: string, args: readonly string[]) => runCommand({ program, args, signal, deadlineMs });
  const megabytes = Number.parseInt(await run("du", ["-sLm", directory]), 10);
  const options = ["-q", "-F", "-t", "ext4", "-L", label, "-m", "0", "-O", "^has_journal", "-E", "root_owner=0:0"];
  await run("mke2fs", [...options, "-d", directory, image, `${Math.ceil(megabytes * 1.1) + 32}M`]);
}
