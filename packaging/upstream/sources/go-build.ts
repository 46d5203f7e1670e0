import { cp, mkdir, readFile, statfs, symlink, writeFile } from "node:fs/promises";
import { availableParallelism } from "node:os";
import { basename, dirname, join } from "node:path";
import { AppError } from "@k8sd/lib/app-error.ts";
import type { Exclusive } from "@k8sd/lib/exclusive.ts";
import { fillTemplate, type GoModule, type Libraries, type Program } from "../manifest.ts";
import type { RunCommand } from "../run-command.ts";
import type { Debian } from "./debian.ts";
import type { Obtained, SourceContext } from "./source.ts";

export interface GoBuildOptions {
  /** The repository's root, to which the directories of modules are relative. */
  readonly repository: string;
  /** Disk space for modules, compiled packages and temporary files. */
  readonly neededBytes: number;
}

interface GoBuildDeps {
  readonly run: RunCommand;
  readonly debian: () => Promise<Debian>;
  /** Runs the compilers of a program after those of the others. */
  readonly builds: Exclusive;
}

/** Measured: 1.3 GB of modules and 3.5 GB of compiled packages, besides the linker's temporary files. */
export const goBuildBytes = 6 * 1024 ** 3;

/** A build takes 15 minutes of processor time. The rest is for downloads and slow machines. */
const buildDeadlineMs = 40 * 60_000;
/** Downloads modules. */
const prepareDeadlineMs = 10 * 60_000;
const shortDeadlineMs = 30_000;
/** Arguments of `nice`, so that interactive programs are not slowed down. */
const lowPriority = ["-n", "19"];
const heartbeatMs = 20_000;

/** Builds a program from the modules that a go.sum in this repository pins. */
export async function fromGo(
  program: Program,
  context: SourceContext,
  options: GoBuildOptions,
  deps: GoBuildDeps,
): Promise<Obtained> {
  const go = program.go;
  if (go === undefined) throw new AppError("internal", `cannot build ${program.name}: no Go module is described`);
  const directory = await sourceDirectory(go, context, options, deps.run);
  const settings = await goSettings(directory, context.signal, deps.run);
  await checkSpace([settings.GOCACHE, settings.GOMODCACHE, context.tree], options.neededBytes);

  const cgo = go.libraries === undefined ? { CGO_ENABLED: "0" } : await withLibraries(go.libraries, context, deps);
  const command = { cwd: directory, signal: context.signal };
  const targets = goTargets(program, go);
  const { name } = program;

  context.report(`${name}: getting the Go modules of ${go.version}`);
  const listed = await deps.run({
    ...command,
    program: "nice",
    args: [
      ...lowPriority,
      "go",
      "list",
      "-deps",
      "-buildvcs=false",
      ...tagArguments(go),
      ...targets.map(({ target }) => target),
    ],
    env: { ...goEnvironment, ...cgo, ...parallelDownloads },
    deadlineMs: prepareDeadlineMs,
  });
  const packages = listed.trim().split("\n").length;

  const bin = join(context.tree, "bin");
  await deps.builds.run("go", context.signal, async () => {
    const started = Date.now();
    let compiled = 0;
    context.report(`${name}: building ${go.version} with ${settings.GOVERSION}; the first time takes minutes`);
    using _heartbeat = setInterval(() => {
      const seconds = Math.round((Date.now() - started) / 1000);
      context.report(
        `${name}: still building after ${seconds} s, ${compiled} of at most ${packages} packages compiled`,
      );
    }, heartbeatMs);
    for (const { output, target } of targets) {
      await mkdir(dirname(join(bin, output)), { recursive: true });
      await deps.run({
        ...command,
        program: "nice",
        args: [...lowPriority, "go", ...buildArguments(go, join(bin, output), target)],
        env: { ...goEnvironment, ...cgo, ...collectorSettings(process.availableMemory(), availableParallelism()) },
        deadlineMs: buildDeadlineMs,
        onLine: (line) => {
          if (!line.startsWith("go: ")) compiled += 1;
        },
      });
    }
  });
  if (go.multiCall !== undefined) for (const file of program.files) await symlink(go.multiCall, join(bin, file));
  return { version: go.version, detail: `${settings.GOVERSION}, ${go.directory}` };
}

/** Lets cgo find C libraries that are not installed on this machine. */
async function withLibraries(
  libraries: Libraries,
  context: SourceContext,
  deps: { readonly debian: () => Promise<Debian> },
): Promise<Readonly<Record<string, string>>> {
  const unpacked = join(context.scratch, "libraries");
  await (await deps.debian()).unpack(libraries, unpacked);
  // Go asks pkg-config, which not every machine has, with --cflags or --libs first and the library last.
  const script = join(context.scratch, "pkg-config");
  const folders = ["x86_64-linux-gnu", "aarch64-linux-gnu"].map((each) => `-L${join(unpacked, "usr/lib", each)}`);
  const lines = [
    "#!/bin/sh",
    "for name; do :; done",
    `if [ "$1" = --cflags ]; then echo "-I${unpacked}/usr/include"; else echo "${folders.join(" ")} -l:$name.a"; fi`,
  ];
  await writeFile(script, `${lines.join("\n")}\n`, { mode: 0o755 });
  return { CGO_ENABLED: "1", PKG_CONFIG: script };
}

/** A script must not write into the repository, so it prepares a copy. */
async function sourceDirectory(
  { directory, prepare }: GoModule,
  context: SourceContext,
  { repository }: GoBuildOptions,
  run: RunCommand,
): Promise<string> {
  const original = join(repository, directory);
  if (prepare === undefined) return original;
  const copy = join(context.scratch, basename(directory));
  await cp(original, copy, { recursive: true });
  const { signal } = context;
  await run({ program: "sh", args: [prepare], cwd: copy, env: goEnvironment, signal, deadlineMs: prepareDeadlineMs });
  return copy;
}

interface GoTarget {
  /** Below `bin/`. */
  readonly output: string;
  readonly target: string;
}

function goTargets(program: Program, go: GoModule): readonly GoTarget[] {
  if (go.multiCall !== undefined) return [{ output: go.multiCall, target: "." }];
  return program.files.map((file) => {
    const target = go.packages?.[basename(file)];
    if (target === undefined) throw new AppError("invalid", `cannot build ${file}: no Go package is named for it`);
    return { output: file, target };
  });
}

/** Ignores the user's flags and workspace, and prevents the download of another toolchain. */
export const goEnvironment = { GOTOOLCHAIN: "local", GOFLAGS: "-mod=readonly", GOWORK: "off" };

/** Go downloads as many modules at once as it has processors. */
const parallelDownloads = { GOMAXPROCS: "8" };

/**
 * Go's compiler spends a quarter of its time collecting garbage. Where each of its processes can have some gigabytes, it collects
 * only at that limit. A lower limit would keep the linker of Kubernetes collecting all the time.
 */
export function collectorSettings(freeBytes: number, processors: number): Readonly<Record<string, string>> {
  const gibibytes = 3;
  // The `go` command itself is one more process.
  const hasRoom = freeBytes >= (processors + 1) * gibibytes * 1024 ** 3;
  return hasRoom ? { GOGC: "off", GOMEMLIMIT: `${gibibytes}GiB` } : {};
}

const tagArguments = ({ tags }: GoModule): readonly string[] => (tags === undefined ? [] : ["-tags", tags.join(",")]);

export function buildArguments(go: GoModule, output: string, target: string): readonly string[] {
  const variables = Object.entries(go.variables).map(
    ([name, value]) => `-X ${name}=${fillTemplate(value, { version: go.version })}`,
  );
  // Programs with C libraries contain them all, so that they run with any C library.
  const linker = ["-s", "-w", ...(go.libraries === undefined ? [] : ["-extldflags=-static"]), ...variables].join(" ");
  // Saves a quarter of the compiler's time. The linker would leave out the debugging information anyway.
  const compiler = go.libraries === undefined ? ["-gcflags", "all=-dwarf=false"] : [];
  const flags = ["-v", "-trimpath", "-buildvcs=false", ...tagArguments(go), ...compiler, "-ldflags", linker];
  return ["build", ...flags, "-o", output, target];
}

interface GoSettings {
  readonly GOVERSION: string;
  readonly GOCACHE: string;
  readonly GOMODCACHE: string;
}

async function goSettings(directory: string, signal: AbortSignal, run: RunCommand): Promise<GoSettings> {
  const wanted = /^go (\S+)$/m.exec(await readFile(join(directory, "go.mod"), "utf8"))?.[1] ?? "";
  // Runs outside of the module, where an old Go would refuse to run.
  const printed = await run({
    program: "go",
    args: ["env", "-json", "GOVERSION", "GOCACHE", "GOMODCACHE"],
    cwd: "/",
    env: goEnvironment,
    signal,
    deadlineMs: shortDeadlineMs,
  });
  const settings = JSON.parse(printed) as GoSettings;
  if (!atLeast(settings.GOVERSION.replace(/^go/, ""), wanted)) {
    throw new AppError("unavailable", `cannot build with ${settings.GOVERSION}: Go ${wanted} or newer is needed`);
  }
  return settings;
}

/** Compares dotted versions numerically; `1.26.8-X:something` counts as 1.26.8. */
export function atLeast(version: string, minimum: string): boolean {
  const numbers = (text: string): readonly number[] => (/^\d+(\.\d+)*/.exec(text)?.[0] ?? "0").split(".").map(Number);
  const have = numbers(version);
  for (const [index, needed] of numbers(minimum).entries()) {
    const own = have[index] ?? 0;
    if (own !== needed) return own > needed;
  }
  return true;
}

async function checkSpace(directories: readonly string[], neededBytes: number): Promise<void> {
  for (const directory of directories) {
    const existing = await nearestExisting(directory);
    const { bavail, bsize } = await statfs(existing);
    if (bavail * bsize >= neededBytes) continue;
    const gigabytes = (bytes: number): string => (bytes / 1024 ** 3).toFixed(1);
    throw new AppError(
      "unavailable",
      `cannot build: ${existing} has ${gigabytes(bavail * bsize)} GiB free, ${gigabytes(neededBytes)} are needed`,
    );
  }
}

async function nearestExisting(directory: string): Promise<string> {
  for (let path = directory; ; path = dirname(path)) {
    const found = await statfs(path).then(
      () => true,
      () => false,
    );
    if (found || path === dirname(path)) return path;
  }
}
