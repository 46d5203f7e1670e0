import { mkdir, readFile, realpath, writeFile } from "node:fs/promises";
import { basename, join } from "node:path";
import { cacheDirectory, cacheKey, createCache } from "../../../packaging/upstream/cache.ts";
import { makeImage } from "../../../packaging/upstream/images/oci.ts";
import type { TarEntry } from "../../../packaging/upstream/images/tar.ts";
import { readManifest } from "../../../packaging/upstream/manifest.ts";
import { runCommand } from "../../../packaging/upstream/run-command.ts";
import { createDebian } from "../../../packaging/upstream/sources/debian.ts";
import { goEnvironment } from "../../../packaging/upstream/sources/go-build.ts";

const repository = join(import.meta.dirname, "../../..");
const module = join(repository, "examples/redis-sentinel/image");

/** The packages of the example's Dockerfile, with the part of Debian that its scripts use. */
const wish = {
  suites: ["bookworm"],
  minimum: "5:7.0~",
  packages: [
    ...["redis-tools", "redis-server", "libatomic1", "libjemalloc2", "liblzf1", "libssl3", "libsystemd0"],
    ...["dash", "coreutils", "grep", "sed", "hostname", "libc-bin"],
  ],
};
const programs = [
  ...["usr/bin/redis-server", "usr/bin/redis-cli", "bin/dash", "bin/grep", "bin/sed", "bin/hostname"],
  ...["bin/cat", "bin/cp", "bin/ls", "bin/mkdir", "bin/mv", "bin/rm", "bin/sleep", "bin/touch"],
  ...["usr/bin/getent", "usr/bin/head", "usr/bin/id", "usr/bin/sort", "usr/bin/timeout", "usr/bin/tr"],
];
const deadlineMs = 10 * 60_000;

export interface RedisImage {
  /** OCI archive. */
  readonly archive: string;
  /** Its first process. */
  readonly pebble: string;
}

/** Makes the image of examples/redis-sentinel/image without a registry and docker. */
export async function redisImage(): Promise<RedisImage> {
  const signal = AbortSignal.timeout(deadlineMs);
  const report = (line: string): void => console.error(line);
  const cache = createCache({ directory: cacheDirectory(process.env), signal, report });
  const sources = [join(module, "go.mod"), join(module, "go.sum"), import.meta.filename];
  const key = cacheKey("redis", [process.arch, ...(await Promise.all(sources.map((path) => readFile(path, "utf8"))))]);
  await cache.obtain("parts", key, async (directory) => {
    report("redis: making the image of Debian's packages and Pebble's Go module");
    await using scratch = await cache.scratch();
    const manifest = await readManifest(join(repository, "packaging/upstream/components.yaml"));
    const debian = createDebian({ archive: manifest.debian, directory: scratch.path, signal }, { run: runCommand });
    const unpacked = join(scratch.path, "unpacked");
    const { version } = await debian.unpack(wish, unpacked);
    await mkdir(directory, { recursive: true });
    const pebble = join(directory, "pebble");
    await runCommand({
      program: "go",
      args: ["build", "-trimpath", "-ldflags", "-s -w", "-o", pebble, "github.com/canonical/pebble/cmd/pebble"],
      cwd: module,
      env: { ...goEnvironment, CGO_ENABLED: "0" },
      signal,
      deadlineMs,
    });
    const { archive } = makeImage({
      name: "localhost/redis-pebble:7.0",
      architecture: process.arch === "arm64" ? "arm64" : "amd64",
      files: await filesOf([pebble, ...programs.map((path) => join(unpacked, path))], unpacked, signal),
      entrypoint: ["pebble", "run", "--create-dirs"],
    });
    await writeFile(join(directory, "redis.tar"), archive);
    return { source: "debian", version };
  });
  const folder = cache.path("parts", key);
  return { archive: join(folder, "redis.tar"), pebble: join(folder, "pebble") };
}

/** Programs with their shared libraries. The machine's own libraries fill what is not unpacked. */
async function filesOf(paths: readonly string[], unpacked: string, signal: AbortSignal): Promise<readonly TarEntry[]> {
  const multiarch = process.arch === "arm64" ? "aarch64-linux-gnu" : "x86_64-linux-gnu";
  const env = { LD_LIBRARY_PATH: ["usr/lib", "lib"].map((folder) => join(unpacked, folder, multiarch)).join(":") };
  const libraries = new Map<string, string>();
  for (const path of paths) {
    // ldd fails for a program without shared libraries.
    const output = await runCommand({ program: "ldd", args: [path], env, signal, deadlineMs }).catch(String);
    for (const [, library = ""] of output.matchAll(/(\/\S+) \(0x/g)) {
      const name = basename(library);
      // The loader has a fixed place, and looks into this folder for the others.
      libraries.set(name.startsWith("ld-linux") ? library : `/lib/${multiarch}/${name}`, library);
    }
  }
  const file = async (path: string, from: string): Promise<TarEntry> => ({
    kind: "file",
    path,
    mode: 0o755,
    content: await readFile(await realpath(from)),
  });
  const text = (path: string, content: string): TarEntry => ({
    kind: "file",
    path,
    mode: 0o644,
    content: Buffer.from(content),
  });
  return [
    { kind: "directory", path: "tmp", mode: 0o1777 },
    text("etc/passwd", "root:x:0:0:root:/root:/bin/sh\nredis:x:999:999::/home/redis:/bin/sh\n"),
    text("etc/group", "root:x:0:\nredis:x:999:\n"),
    text("etc/nsswitch.conf", "hosts: files dns\n"),
    { kind: "link", path: "bin/sh", target: "dash" },
    ...(await Promise.all(paths.map((path) => file(`bin/${basename(path)}`, path)))),
    ...(await Promise.all([...libraries].map(([path, from]) => file(path.slice(1), from)))),
  ];
}
