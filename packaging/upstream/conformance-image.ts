import { readdir, readFile, readlink, stat } from "node:fs/promises";
import { dirname, join } from "node:path";
import { AppError } from "@k8sd/lib/app-error.ts";
import { webFiles } from "./images/make-images.ts";
import { makeImage } from "./images/oci.ts";
import type { TarEntry } from "./images/tar.ts";
import { type MadeImage, writeImage } from "./images/write-image.ts";
import type { RunCommand } from "./run-command.ts";
import { goEnvironment } from "./sources/go-build.ts";
import type { Obtained, SourceContext } from "./sources/source.ts";

/** Entries in packaging/upstream/components.yaml. */
export const conformanceTests = "conformance-tests";
export const conformanceTools = "conformance-tools";

/** The public images in whose place the tests can use this one. */
const replaced = /^registry\.k8s\.io\/(e2e-test-images\/(agnhost|busybox|glibc-dns-testing|nginx)|pause):/;
const deadlineMs = 60_000;

/**
 * Writes `images/conformance.tar` below the tree: one image with Kubernetes' test server and the tools that the tests call, under
 * the public names of the images that the tests ask for.
 * @param trees of the parts with the tests and the tools
 */
export async function makeConformanceImage(
  trees: readonly string[],
  context: SourceContext,
  { repository }: { readonly repository: string },
  { run }: { readonly run: RunCommand },
): Promise<Obtained & { readonly images: readonly MadeImage[] }> {
  const [tests, tools] = trees.map((tree) => join(tree, "bin", "conformance"));
  if (tests === undefined || tools === undefined) throw new AppError("internal", "cannot make an image without files");
  const { signal } = context;
  const listed = await run({ program: join(tests, "e2e.test"), args: ["--list-images"], signal, deadlineMs });
  const [name, ...alsoNamed] = listed
    .split("\n")
    .filter((line) => replaced.test(line))
    .toSorted();
  if (name === undefined) throw new AppError("invalid", "cannot find an image that the conformance tests use");

  const module = await run({
    program: "go",
    args: ["list", "-m", "-f", "{{.Dir}}", "k8s.io/kubernetes"],
    cwd: join(repository, "packaging/upstream/modules/go-conformance"),
    env: goEnvironment,
    signal,
    deadlineMs,
  });
  const certificates = ["localhost.crt", "localhost.key"].map(async (path) => {
    const content = await readFile(join(module.trim(), "test/images/agnhost/porter", path));
    return { kind: "file", path, mode: 0o644, content } as const;
  });
  const image = makeImage({
    name,
    alsoNamed,
    architecture: context.architecture,
    files: [
      ...(await toolFiles(join(tools, "root"), context, run)),
      { kind: "file", path: "agnhost", mode: 0o755, content: await readFile(join(tests, "agnhost")) },
      { kind: "directory", path: "uploads", mode: 0o755 },
      ...(await Promise.all(certificates)),
    ],
    entrypoint: ["/agnhost"],
    command: ["pause"],
  });
  const detail = `${alsoNamed.length + 1} names`;
  return { version: "1", detail, images: [await writeImage(context.tree, "conformance.tar", name, image)] };
}

/** The programs and libraries of Debian packages, all programs in /bin, and busybox for the commands that they do not have. */
async function toolFiles(root: string, context: SourceContext, run: RunCommand): Promise<readonly TarEntry[]> {
  const busybox = join(root, "bin", "busybox");
  const { signal } = context;
  const applets = (await run({ program: busybox, args: ["--list"], signal, deadlineMs })).trim().split("\n");
  const found = (await readdir(root, { recursive: true })).toSorted().filter((path) => isNeeded(path));
  const files = await Promise.all(found.map((path) => tarEntry(join(root, path), path.replace(/^usr\/bin\//, "bin/"))));
  const tools = files.flatMap((entry) => (entry === undefined || entry.path === "bin/busybox" ? [] : [entry]));
  const links = [
    { kind: "link", path: "bin/sh", target: "bash" },
    { kind: "link", path: "bin/nc", target: "nc.openbsd" },
  ] as const;
  const own = new Set([...tools, ...links].map(({ path }) => path));
  const directories = new Set(tools.flatMap(({ path }) => parents(path)).filter((path) => path !== "bin"));
  return [
    ...webFiles(
      await readFile(busybox),
      applets.filter((name) => !own.has(`bin/${name}`)),
    ),
    ...[...directories].toSorted().map((path) => ({ kind: "directory", path, mode: 0o755 }) as const),
    ...tools,
    ...links,
  ];
}

const isNeeded = (path: string): boolean => /^(usr\/)?(bin|lib|lib64)\//.test(path) && !/\/(gconv|audit)\//.test(path);

/** @returns undefined for a directory */
async function tarEntry(file: string, path: string): Promise<TarEntry | undefined> {
  const target = await readlink(file).catch(() => undefined);
  if (target !== undefined) return { kind: "link", path, target };
  const found = await stat(file);
  if (!found.isFile()) return undefined;
  // The upper bits are the file's type.
  return { kind: "file", path, mode: found.mode & 0o7777, content: await readFile(file) };
}

function parents(path: string): readonly string[] {
  const parent = dirname(path);
  return parent === "." ? [] : [...parents(parent), parent];
}
