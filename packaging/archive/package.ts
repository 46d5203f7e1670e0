import { execFile } from "node:child_process";
import { createHash } from "node:crypto";
import { createReadStream, existsSync } from "node:fs";
import { lstat, mkdir, readdir, readFile, writeFile } from "node:fs/promises";
import { basename, dirname, join, resolve } from "node:path";
import { pipeline } from "node:stream/promises";
import { parseArgs, promisify } from "node:util";
import { version } from "@k8sd/k8sd/core/version.ts";
import { buildPrograms } from "../stage/build-programs.ts";
import { pinImages } from "../stage/pin-images.ts";
import { type StageOptions, stageSnap } from "../stage/stage.ts";
import { type Entry, filesBelow } from "../stage/stage-files.ts";
import { ensureComponents } from "../upstream/ensure-components.ts";
import { packageDebian } from "./debian.ts";

/** The release archive, or a Debian package with the same files. */
type Format = "tar.gz" | "deb";

interface PackageOptions {
  /** Directory for the packages. Default: dist/packages. */
  readonly out?: string;
  /** Default: tar.gz. */
  readonly format?: Format;
  /** Paths of image archives that k8sd imports on each node, for nodes without a registry. */
  readonly images?: readonly string[];
  /** The result of `pinImages`. Default: nodes pull images by tag. */
  readonly digests?: readonly Entry[];
  /** False: install.sh downloads the upstream programs on each machine. */
  readonly components?: boolean;
  /** Programs of packaging/upstream/components.yaml that replace others, such as those of an earlier release. */
  readonly also?: readonly string[];
  /** Default: this machine's. Another one is only possible without components. */
  readonly architecture?: string;
  /** 1 is the fastest, 9 the smallest. */
  readonly compression?: number;
  readonly report: (line: string) => void;
}

const run = promisify(execFile);
const repository = resolve(import.meta.dirname, "../..");
const machines: Readonly<Record<string, { readonly debian: string; readonly uname: string }>> = {
  x64: { debian: "amd64", uname: "x86_64" },
  arm64: { debian: "arm64", uname: "aarch64" },
};
const shells = ["bash", "zsh", "fish"];
const checksums = "SHA256SUMS";

/** @returns the path of the package */
export async function packageRelease(options: PackageOptions): Promise<string> {
  const { report, compression = 6, format = "tar.gz", architecture = process.arch, components = true } = options;
  const machine = machines[architecture];
  if (machine === undefined) throw new Error(`cannot make a package for ${architecture}: only x64 and arm64 work`);
  if (components && architecture !== process.arch) {
    throw new Error(`cannot get the programs for ${architecture} on this machine: add --without-components`);
  }
  const name = `k8sd-${version}-linux-${machine.debian}`;
  const out = resolve(options.out ?? join(repository, "dist/packages"));
  const [upstream, node] = await Promise.all([
    ensureComponents({ report, onlyTypes: !components, also: options.also ?? [] }),
    architecture === process.arch ? undefined : nodeFor(architecture),
    buildPrograms(),
  ]);

  const tree = join(out, name);
  const images = (options.images ?? []).map((image): Entry => ({ to: `images/${basename(image)}`, linkOf: image }));
  await stageSnap({
    out: tree,
    ...(components ? { components: upstream.root } : {}),
    ...(node === undefined ? {} : { node }),
    also: [
      ...(await installerFiles()),
      ...(components ? [] : await downloadFiles(upstream.root)),
      ...images,
      ...(options.digests ?? []),
    ],
  });
  const sums = await sumsOf(tree);
  // Two builds of one version are two revisions, so that an upgrade never writes into the programs that run.
  const revision = `${version}-${createHash("sha256").update(sums).digest("hex").slice(0, 8)}`;
  await writeFile(join(tree, checksums), sums);
  await writeFile(join(tree, "release"), `version=${version}\nrevision=${revision}\nmachine=${machine.uname}\n`);

  const file = join(out, format === "deb" ? `k8sd_${version}_${machine.debian}.deb` : `${name}.tar.gz`);
  report(`Compressing ${file}`);
  if (format === "deb") await packageDebian(file, { tree, version, architecture: machine.debian, compression });
  else await packageArchive(file, { tree, compression });
  await writeFile(`${file}.sha256`, `${await sha256(file)}  ${basename(file)}\n`);
  return file;
}

async function packageArchive(to: string, { tree, compression }: { tree: string; compression: number }): Promise<void> {
  await run("tar", [
    ...["--create", "--file", to, "--use-compress-program", `gzip -${compression}`],
    ...["--owner=0", "--group=0", "--numeric-owner", "--sort=name", "--exclude=.staged-by-k8s"],
    ...["--directory", dirname(tree), basename(tree)],
  ]).catch((error: unknown) => {
    // Tar's "file changed": the components are hard links, whose number changes when another build uses them.
    if (!(error instanceof Error && "code" in error && error.code === 1)) throw error;
  });
}

/** The files that only an installation without snapd needs. */
async function installerFiles(): Promise<readonly Entry[]> {
  const script = (to: string, from: string): Entry => ({ to, copyOf: join(repository, from), mode: 0o755 });
  const program = join(repository, "packages/cli/dist/k8s/k8s.cjs");
  const completions = shells.map(async (shell): Promise<Entry> => {
    const { stdout } = await run(process.execPath, [program, "completion", shell]);
    return { to: `completion/${shell}`, content: stdout };
  });
  return [
    script("install.sh", "packaging/archive/install.sh"),
    ...["uninstall.sh", "move-directories.sh", "restore-links.sh"].map((name) =>
      script(name, `packaging/archive/${name}`),
    ),
    ...["install", "post-refresh", "remove"].map((hook) => script(`hooks/${hook}`, `snap/hooks/${hook}`)),
    ...(await Promise.all(completions)),
  ];
}

/** What install.sh needs to download the upstream programs, and the files of theirs that have no download. */
async function downloadFiles(upstream: string): Promise<readonly Entry[]> {
  const types = (await filesBelow(join(upstream, "manifests"))).map((path) => join("manifests", path));
  return [
    { to: "components.yaml", copyOf: join(repository, "packaging/upstream/components.yaml"), mode: 0o644 },
    { to: "lib/download.js", copyOf: join(repository, "dist/download.js"), mode: 0o644 },
    ...types.map((path) => ({ to: path, linkOf: join(upstream, path) })),
  ];
}

/** Gets the repository's Node.js for another architecture from the npm registry. */
async function nodeFor(architecture: string): Promise<NonNullable<StageOptions["node"]>> {
  const content: unknown = JSON.parse(await readFile(join(repository, "package.json"), "utf8"));
  const name = `node-linux-${architecture}`;
  const version = /"node-linux-\w+":"([\d.]+)"/.exec(JSON.stringify(content))?.[1];
  const directory = join(repository, "dist", `${name}-${version}`);
  const program = join(directory, "package/bin/node");
  if (!existsSync(program)) {
    await mkdir(directory, { recursive: true });
    await run("npm", ["pack", `${name}@${version}`, "--pack-destination", directory]);
    await run("tar", ["-C", directory, "-xzf", join(directory, `${name}-${version}.tgz`)]);
  }
  return { architecture, program };
}

/** Checksums of all files in the format of `sha256sum`. */
async function sumsOf(tree: string): Promise<string> {
  const paths = (await filesBelow(tree)).filter((path) => ![checksums, "release", ".staged-by-k8s"].includes(path));
  const lines: string[] = [];
  for (const path of paths.toSorted()) {
    const file = join(tree, path);
    if ((await lstat(file)).isFile()) lines.push(`${await sha256(file)}  ${path}\n`);
  }
  return lines.join("");
}

async function sha256(file: string): Promise<string> {
  const hash = createHash("sha256");
  await pipeline(createReadStream(file), hash);
  return hash.digest("hex");
}

async function main(): Promise<void> {
  const { values } = parseArgs({
    options: {
      out: { type: "string" },
      deb: { type: "boolean", default: false },
      images: { type: "string" },
      "images-by-tag": { type: "boolean", default: false },
      "without-components": { type: "boolean", default: false },
      architecture: { type: "string", default: process.arch },
    },
  });
  const { out, images, architecture } = values;
  const report = (line: string) => process.stderr.write(`${line}\n`);
  const file = await packageRelease({
    digests: values["images-by-tag"] ? [] : await pinImages(report),
    ...(out === undefined ? {} : { out }),
    ...(images === undefined ? {} : { images: await archivesIn(images) }),
    components: !values["without-components"],
    architecture,
    format: values.deb ? "deb" : "tar.gz",
    report,
  });
  process.stdout.write(`${file}\n`);
}

async function archivesIn(folder: string): Promise<readonly string[]> {
  const names = (await readdir(folder)).filter((name) => name.endsWith(".tar"));
  if (names.length === 0) throw new Error(`cannot add images: ${folder} has no *.tar`);
  return names.map((name) => resolve(folder, name));
}

if (import.meta.main) {
  await main().catch((error: unknown) => {
    process.stderr.write(`${error instanceof Error ? error.message : String(error)}\n`);
    process.exitCode = 1;
  });
}
