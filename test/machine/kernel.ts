import { mkdir, readdir, readFile, rename, rm, stat } from "node:fs/promises";
import { availableParallelism } from "node:os";
import { join } from "node:path";
import { AppError } from "@k8sd/lib/app-error.ts";
import { type Cache, cacheKey } from "../../packaging/upstream/cache.ts";
import type { DebianArchive } from "../../packaging/upstream/manifest.ts";
import { runCommand } from "../../packaging/upstream/run-command.ts";
import { createDebian } from "../../packaging/upstream/sources/debian.ts";

export interface KernelContext {
  readonly cache: Cache;
  readonly archive: DebianArchive;
  readonly signal: AbortSignal;
  readonly report: (line: string) => void;
}

export interface Kernel {
  /** Identifies the kernel in the names of what is made from it. */
  readonly key: string;
  /** The kernel as an ordinary program. */
  readonly program: string;
  /** A directory for each version, as in /usr/lib/modules. */
  readonly modules: string;
}

const source = { suites: ["forky", "sid"], packages: ["linux-source-7.2"], minimum: "7.2~" };
const configFile = join(import.meta.dirname, "kernel.config");
/** They make a machine faster, and change nothing else for its programs. */
const patchFiles = ["clock-in-vdso", "defer-ipis", "share-host-cpu"].map((name) =>
  join(import.meta.dirname, "patches", `${name}.patch`),
);
const stepDeadlineMs = 15 * 60_000;
/** A build takes 22 minutes of processor time, which a busy machine gives it slowly. */
const buildDeadlineMs = 3 * 60 * 60_000;

/**
 * Gets a Linux kernel for User-mode Linux, which runs without KVM. It comes from the archive in K8SD_MACHINE_KERNEL, or is built
 * once from Debian's source package.
 */
export async function obtainKernel(context: KernelContext): Promise<Kernel> {
  const { cache } = context;
  const archive = process.env.K8SD_MACHINE_KERNEL;
  const key = archive
    ? cacheKey("machine-kernel", [archive, await changedAt(archive)])
    : cacheKey("machine-kernel", [
        source,
        ...(await Promise.all([configFile, ...patchFiles].map((file) => readFile(file, "utf8")))),
      ]);
  await cache.obtain("parts", key, (directory) =>
    archive ? unpackArchive(archive, directory, context) : buildKernel(directory, context),
  );
  const directory = cache.path("parts", key);
  return { key, program: join(directory, "linux"), modules: join(directory, "modules") };
}

async function changedAt(archive: string): Promise<number> {
  try {
    return (await stat(archive)).mtimeMs;
  } catch (cause) {
    throw new AppError("not-found", `cannot read ${archive}`, {
      field: "K8SD_MACHINE_KERNEL",
      remedy: "Set it to a tar archive with the file linux and the directory modules, or unset it to build the kernel.",
      cause,
    });
  }
}

async function unpackArchive(archive: string, directory: string, { signal }: KernelContext): Promise<unknown> {
  await runCommand({ program: "tar", args: ["-C", directory, "-xf", archive], signal, deadlineMs: stepDeadlineMs });
  return { source: archive };
}

/** Fails before the download of the sources when a program for the build is missing. */
async function expectBuildPrograms(signal: AbortSignal): Promise<void> {
  const missing: string[] = [];
  for (const program of ["make", "gcc", "flex", "bison", "bc", "patch", "strip"]) {
    const lookup = { program, args: ["--version"], signal, deadlineMs: stepDeadlineMs };
    await runCommand(lookup).catch(() => missing.push(program));
  }
  if (missing.length === 0) return;
  throw new AppError("not-found", `cannot build the kernel without ${missing.join(", ")}`, {
    remedy:
      "Run 'apt-get install build-essential flex bison bc', or set K8SD_MACHINE_KERNEL to an archive with a kernel.",
  });
}

async function buildKernel(directory: string, { archive, cache, signal, report }: KernelContext): Promise<unknown> {
  await expectBuildPrograms(signal);
  report("machine-kernel: building it from Debian's source package, which takes 12 to 35 minutes on two cores");
  await using scratch = await cache.scratch();
  const debian = createDebian({ archive, directory: join(scratch.path, "apt"), signal }, { run: runCommand });
  const { version } = await debian.unpack(source, scratch.path);
  const tree = join(scratch.path, "tree");
  await mkdir(tree);
  const run = (program: string, args: readonly string[], deadlineMs = stepDeadlineMs) =>
    runCommand({ program, args, cwd: tree, signal, deadlineMs });
  const make = (...args: string[]) => run("make", ["-s", "ARCH=um", ...args], buildDeadlineMs);
  const tarball = (await readdir(join(scratch.path, "usr/src"))).find((name) => name.includes(".tar"));
  await run("tar", ["--strip-components=1", "-xf", join(scratch.path, "usr/src", tarball ?? "")]);
  for (const file of patchFiles) await run("patch", ["--batch", "--strip=1", "--input", file]);
  await make("x86_64_defconfig");
  await run("scripts/kconfig/merge_config.sh", ["-m", ".config", configFile]);
  await make("olddefconfig");
  await make(`-j${availableParallelism()}`, "linux", "modules");
  await run("strip", ["-o", join(directory, "linux"), "linux"]);
  await make("modules_install", `INSTALL_MOD_PATH=${scratch.path}/installed`);
  const modules = join(scratch.path, "installed/lib/modules");
  for (const each of await readdir(modules)) await rm(join(modules, each, "build"), { force: true });
  await rename(modules, join(directory, "modules"));
  return { source: "debian", version };
}
