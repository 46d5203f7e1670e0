import { readdir, readlink } from "node:fs/promises";
import { basename, dirname, join } from "node:path";
import { isMissingFile } from "@k8sd/lib/app-error.ts";
import { exists, readTextIfThere } from "@k8sd/lib/read-file.ts";
import { removeFile, writeFileAtomic } from "@k8sd/lib/write-file.ts";
import type { Host } from "../../../core/host/host.ts";
import { readProgramVersion } from "../../../core/host/program-versions.ts";

/** A release on this machine. */
export interface InstalledRelease {
  readonly revision: string;
  readonly k8sd: string;
  readonly kubernetes?: string | undefined;
  /** Directory of its programs. */
  readonly folder: string;
}

export type Installation = "none" | "running" | { readonly failure: string };

/** The releases that `install.sh` has copied to this machine. */
export interface Releases {
  /**
   * `current` is in use, and absent when k8sd was not installed from a package. `next` waits for `k8s upgrade`, or is the release
   * before while an installation is running.
   */
  read(signal: AbortSignal): Promise<{ readonly current?: InstalledRelease; readonly next?: InstalledRelease }>;
  /** Runs the installer of a release, which restarts k8sd, and returns to the release before when the node does not get ready. */
  install(release: InstalledRelease, id: string, signal: AbortSignal): Promise<void>;
  /** The state of the installation with this ID. */
  installation(id: string, signal: AbortSignal): Promise<Installation>;
  /** Forgets an installation that has ended. */
  forget(id: string, signal: AbortSignal): Promise<void>;
}

const queryMs = 15_000;
const failurePattern = /^cannot install k8sd: (.*)/;

export function createReleases({ paths, run, snapPackage }: Pick<Host, "paths" | "run" | "snapPackage">): Releases {
  /** `$SNAP` is a link to the directory of the release in use. */
  const programs = dirname(paths.snap);
  /** snapd keeps earlier revisions beside the one in use. */
  const waiting = snapPackage === undefined ? programs : paths.waitingSnaps;
  /** Reading the version of Kubernetes takes half a second. */
  const known = new Map<string, InstalledRelease>();
  const units = join(paths.root, "etc/systemd/system");
  const filesOf = (unit: string) => [join(units, unit), join(units, "multi-user.target.wants", unit)] as const;
  const unitOf = (id: string): string => `k8sd-upgrade-${id}.service`;

  async function releaseIn(folder: string, signal: AbortSignal): Promise<InstalledRelease | undefined> {
    const text = await readTextIfThere(join(folder, "release"));
    const field = (key: string) => new RegExp(`^${key}=(.+)$`, "m").exec(text ?? "")?.[1];
    const [k8sd, revision] = [field("version"), field("revision")];
    if (k8sd === undefined || revision === undefined) return undefined;
    const before = known.get(folder);
    if (before?.revision === revision) return before;
    const kubelet = join(folder, "bin/kubelet");
    const hasKubernetes = await exists(kubelet);
    const kubernetes = hasKubernetes ? await readProgramVersion(kubelet, { run }, signal) : undefined;
    const release = { revision, k8sd, kubernetes, folder };
    // A program that did not answer is asked again.
    if (!hasKubernetes || kubernetes !== undefined) known.set(folder, release);
    return release;
  }

  return {
    read: async (signal) => {
      const link = await readlink(paths.snap).catch((error: unknown) => {
        // EINVAL: a directory.
        if (isMissingFile(error) || (error instanceof Error && "code" in error && error.code === "EINVAL")) return "";
        throw error;
      });
      const current = link === "" ? undefined : await releaseIn(join(programs, basename(link)), signal);
      if (current === undefined) return {};
      if (!(await exists(waiting))) return { current };
      // Beside the releases there are files, and hidden directories of an unfinished installation.
      const others = (await readdir(waiting, { withFileTypes: true })).filter(
        (entry) => entry.isDirectory() && !entry.name.startsWith(".") && entry.name !== basename(link),
      );
      const found = await Promise.all(others.map(({ name }) => releaseIn(join(waiting, name), signal)));
      const next = found.find((release) => release !== undefined);
      return { current, ...(next === undefined ? {} : { next }) };
    },

    install: async ({ folder }, id, signal) => {
      const unit = unitOf(id);
      const [path, link] = filesOf(unit);
      await writeFileAtomic({ path, content: installerUnit(join(folder, "install.sh"), [path, link]), mode: 0o644 });
      // After a power failure, the installer has to return to the release before if the new one does not start.
      await run(["systemctl", "enable", "--quiet", unit], { signal, timeoutMs: queryMs });
      await run(["systemctl", "start", "--no-block", unit], { signal, timeoutMs: queryMs });
    },

    forget: async (id, signal) => {
      for (const path of filesOf(unitOf(id))) await removeFile(path);
      await run(["systemctl", "reset-failed", unitOf(id)], { signal, timeoutMs: queryMs, okExitCodes: [1] });
    },

    installation: async (id, signal) => {
      const unit = unitOf(id);
      const show = ["systemctl", "show", "--property=ActiveState", "--value", unit];
      const state = (await run(show, { signal, timeoutMs: queryMs })).stdout.trim();
      if (state === "inactive") return "none";
      if (state !== "failed") return "running";
      const log = ["journalctl", "--no-pager", "--quiet", "-o", "cat", "-n", "50", "-u", unit];
      const { stdout } = await run(log, { signal, timeoutMs: queryMs });
      const reasons = stdout.split("\n").flatMap((line) => failurePattern.exec(line)?.[1] ?? []);
      return { failure: reasons.at(-1) ?? `see 'journalctl -u ${unit}'` };
    },
  };
}

/** A service that also runs after the next start of the machine, until the installer has ended by itself. */
function installerUnit(installer: string, files: readonly string[]): string {
  return `[Unit]
Description=Installation of a release of k8sd
After=k8sd.service snapd.service

[Service]
Type=exec
ExecStart=${installer} --turn
ExecStopPost=/bin/sh -c '[ "$$EXIT_CODE" != exited ] || rm -f ${files.join(" ")}'

[Install]
WantedBy=multi-user.target
`;
}
