import { mkdir, rm, writeFile } from "node:fs/promises";
import { join } from "node:path";
import { obtainPackages } from "./obtain-packages.ts";
import { runCommand } from "./run-command.ts";
import { aptServerSettings, sourcesFile } from "./sources/debian.ts";

export interface DebianSystem {
  readonly suite: string;
  /** Installed with their dependencies, besides the essential packages. */
  readonly packages: readonly string[];
}

const installer = { suites: ["bookworm"], packages: ["mmdebstrap"], minimum: "1.3" };
/** Enough for 200 packages on a busy machine. */
const installDeadlineMs = 30 * 60_000;

/** Installs a minimal Debian into the cache, once. @returns its root directory */
export async function obtainDebianSystem(name: string, system: DebianSystem): Promise<string> {
  const wish = { ...installer, system };
  const entry = await obtainPackages(name, wish, async ({ debian, archive, directory }) => {
    const signal = AbortSignal.timeout(installDeadlineMs);
    const run = (program: string, ...args: string[]) =>
      runCommand({ program, args, signal, deadlineMs: installDeadlineMs });
    const tools = join(directory, "tools");
    await mkdir(tools);
    await debian.unpack(installer, tools);
    const sources = join(tools, "debian.sources");
    await writeFile(sources, sourcesFile(system.suite, archive));
    const settings = aptServerSettings(await run("apt-config", "dump"));
    // The mounts and processes of the installation end with these namespaces, also when it fails.
    await run(
      ...["unshare", "--mount", "--pid", "--fork", "--kill-child", "--mount-proc"],
      ...["perl", join(tools, "usr/bin/mmdebstrap"), "--mode=root", "--variant=apt", "--format=directory"],
      ...[`--include=${system.packages.join(",")}`, ...settings.map((line) => `--aptopt=${line}`)],
      ...[system.suite, join(directory, "root"), sources],
    );
    await rm(tools, { recursive: true });
    return system.suite;
  });
  return join(entry, "root");
}
