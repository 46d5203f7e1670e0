import { execFile } from "node:child_process";
import { readdir, readFile, rm } from "node:fs/promises";
import { machine } from "node:os";
import { join, resolve } from "node:path";
import { parseArgs, promisify } from "node:util";
import { version as ownVersion } from "@k8sd/k8sd/core/version.ts";
import { buildPrograms } from "../stage/build-programs.ts";
import { pinImages } from "../stage/pin-images.ts";
import { stageSnap } from "../stage/stage.ts";
import type { Entry } from "../stage/stage-files.ts";
import { ensureComponents } from "../upstream/ensure-components.ts";
import { unpackSnapd } from "./snapd.ts";

interface PackSnapOptions {
  /** Directory for the snap. Default: dist/packages. */
  readonly out?: string;
  /** Default: this repository's. */
  readonly version?: string;
  /** False for a snap that is ready in seconds, and twice as large. */
  readonly compress?: boolean;
  /** Additional files, also in place of those of the same name. */
  readonly also?: readonly Entry[];
  readonly report: (line: string) => void;
}

const run = promisify(execFile);
const repository = resolve(import.meta.dirname, "../..");
const architectures: Readonly<Record<string, string>> = { x64: "amd64", arm64: "arm64" };

/**
 * Makes a snap without snapcraft and its build machine, from the same definition. It has no `host-tools`, so the machine needs
 * iptables.
 * @returns its path
 */
export async function packSnap(options: PackSnapOptions): Promise<string> {
  const { out, version = ownVersion, compress = true, also = [], report } = options;
  const architecture = architectures[process.arch];
  if (architecture === undefined) throw new Error(`cannot make a snap for ${process.arch}: only x64 and arm64 work`);
  const [components, snapd] = await Promise.all([ensureComponents({ report }), unpackSnapd(report), buildPrograms()]);
  const directory = resolve(out ?? join(repository, "dist/packages"));
  const tree = join(directory, "snap");
  const definition = await readFile(join(repository, "snap/snapcraft.yaml"), "utf8");
  const hooks = await readdir(join(repository, "snap/hooks"));
  await stageSnap({
    out: tree,
    components: components.root,
    also: [
      { to: "meta/snap.yaml", content: snapYaml(definition, version, architecture) },
      { to: "install.sh", copyOf: join(repository, "packaging/archive/install.sh"), mode: 0o755 },
      { to: "install-snap.sh", copyOf: join(repository, "snap/install-snap.sh"), mode: 0o644 },
      { to: "release", content: `version=${version}\nrevision=${version}-${Date.now()}\nmachine=${machine()}\n` },
      ...hooks.map(
        (name): Entry => ({ to: `meta/hooks/${name}`, copyOf: join(repository, "snap/hooks", name), mode: 0o755 }),
      ),
      ...also,
    ],
  });
  const file = join(directory, `k8s_${version}_${architecture}.snap`);
  await rm(file, { force: true });
  report(`Packing ${file}`);
  if (compress) {
    const compression = /^compression: (\w+)/m.exec(definition)?.[1] ?? "xz";
    await runSnapd(snapd, "snap", ["pack", `--compression=${compression}`, tree, directory]);
  } else {
    const uncompressed = ["-noI", "-noD", "-noF", "-noX"];
    await runSnapd(snapd, "mksquashfs", [
      tree,
      file,
      "-quiet",
      "-no-progress",
      "-all-root",
      "-no-xattrs",
      ...uncompressed,
    ]);
  }
  return file;
}

/** Runs a program of snapd's unpacked packages. */
export async function runSnapd(snapd: string, program: string, args: readonly string[]): Promise<void> {
  const env = {
    ...process.env,
    PATH: `${join(snapd, "usr/bin")}:${process.env.PATH}`,
    LD_LIBRARY_PATH: ["x86_64", "aarch64"].map((name) => join(snapd, `lib/${name}-linux-gnu`)).join(":"),
  };
  await run(join(snapd, "usr/bin", program), [...args], { env });
}

/** Replaces the settings of snapcraft by their results. */
function snapYaml(definition: string, version: string, architecture: string): string {
  const rest = definition
    .replace(/^parts:[\s\S]*/m, "")
    .replace(/^architectures:\n(?: .*\n)*/m, "")
    .replaceAll(/^(?:adopt-info|compression):.*\n/gm, "");
  return `${rest}version: ${version}\narchitectures: [${architecture}]\n`;
}

if (import.meta.main) {
  const { values } = parseArgs({ options: { out: { type: "string" }, "images-by-tag": { type: "boolean" } } });
  const report = (line: string) => process.stderr.write(`${line}\n`);
  try {
    const also = values["images-by-tag"] ? [] : await pinImages(report);
    process.stdout.write(`${await packSnap({ ...values, also, report })}\n`);
  } catch (error) {
    process.stderr.write(`${error instanceof Error ? error.message : String(error)}\n`);
    process.exitCode = 1;
  }
}
