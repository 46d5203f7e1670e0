import { join } from "node:path";
import { createPaths, snapDirectories } from "./paths.ts";
import { readProgramVersion } from "./program-versions.ts";
import { createRun, type Run } from "./run.ts";

/** Upstream programs with a version of their own, and the file that tells it. */
const programs: Readonly<Record<string, string>> = {
  kubernetes: "kubelet",
  containerd: "containerd",
  runc: "runc",
  "cni-plugins": "cni/bridge",
  etcd: "etcd",
};

/**
 * Runs `k8s version`, which works without a daemon.
 * @param k8sd its own version
 * @returns the exit code
 */
export async function runVersion(k8sd: string, env: NodeJS.ProcessEnv): Promise<number> {
  const { bin } = createPaths({ root: "/", ...snapDirectories(env) });
  const versions = await installedVersions(bin, createRun({}));
  const lines = Object.entries({ k8sd, ...versions }).map(([name, version]) => `${name.padEnd(12)} ${version}\n`);
  process.stdout.write(lines.join(""));
  return 0;
}

/** Versions by name. A program that is missing or does not run is left out: an installation may have k8sd alone. */
export async function installedVersions(bin: string, run: Run): Promise<Readonly<Record<string, string>>> {
  const { signal } = new AbortController();
  const found = Object.entries(programs).map(async ([name, file]) => {
    const version = await readProgramVersion(join(bin, file), { run }, signal);
    return version === undefined ? [] : [[name, version] as const];
  });
  return Object.fromEntries((await Promise.all(found)).flat());
}
