import { execFile } from "node:child_process";
import { mkdir, mkdtemp, rm, symlink, writeFile } from "node:fs/promises";
import { dirname, join } from "node:path";
import { promisify } from "node:util";

const run = promisify(execFile);
/** The installer links its files to /snap/k8s, so that an upgrade of the package does not touch the programs that run. */
const folder = "usr/lib/k8sd";

const links = {
  "usr/bin/k8s": "/snap/k8s/current/bin/k8s",
  "usr/share/bash-completion/completions/k8s": `/${folder}/completion/bash`,
  "usr/share/zsh/vendor-completions/_k8s": `/${folder}/completion/zsh`,
  "usr/share/fish/vendor_completions.d/k8s.fish": `/${folder}/completion/fish`,
};

const scripts = {
  postinst: `#!/bin/sh
set -e
[ "$1" != configure ] || "$DPKG_ROOT/${folder}/install.sh"
`,
  // The mark of an installation: a snap has the same paths.
  prerm: `#!/bin/sh
set -e
if [ "$1" = remove ] && [ -e "$DPKG_ROOT/snap/k8s/current/uninstall.sh" ]; then "$DPKG_ROOT/${folder}/uninstall.sh" --yes; fi
`,
};

interface DebianOptions {
  /** The unpacked release archive. */
  readonly tree: string;
  readonly version: string;
  readonly architecture: string;
  readonly compression: number;
}

/** Makes a Debian package from the files of a release archive, without network. */
export async function packageDebian(to: string, options: DebianOptions): Promise<void> {
  const root = await mkdtemp(`${to}.`);
  try {
    await mkdir(join(root, dirname(folder)), { recursive: true });
    // Not as links, because tar fails when their number changes.
    await run("cp", ["-a", options.tree, join(root, folder)]);
    await rm(join(root, folder, ".staged-by-k8s"), { force: true });
    for (const [path, target] of Object.entries(links)) {
      await mkdir(join(root, dirname(path)), { recursive: true });
      await symlink(target, join(root, path));
    }
    await mkdir(join(root, "DEBIAN"));
    for (const [name, content] of Object.entries(scripts)) {
      await writeFile(join(root, "DEBIAN", name), content, { mode: 0o755 });
    }
    const { stdout: size } = await run("du", ["-sk", root]);
    await writeFile(join(root, "DEBIAN/control"), control(options, Number.parseInt(size, 10)));
    await run("chmod", ["-R", "u=rwX,go=rX", root]);
    await run("dpkg-deb", ["--root-owner-group", "-Zgzip", `-z${options.compression}`, "--build", root, to]);
  } finally {
    await rm(root, { recursive: true, force: true });
  }
}

function control({ version, architecture }: DebianOptions, kibibytes: number): string {
  return `Package: k8sd
Version: ${version}
Architecture: ${architecture}
Maintainer: k8sd contributors
Section: admin
Priority: optional
Installed-Size: ${kibibytes}
Depends: iproute2, iptables, kmod, libc6 (>= 2.28), libseccomp2, libstdc++6, mount, procps, systemd, util-linux
Recommends: ethtool, nftables
Description: node of a Kubernetes cluster
 The agent k8sd, the command line k8s, and the Kubernetes programs that they run.
`;
}
