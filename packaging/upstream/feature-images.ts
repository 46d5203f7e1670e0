import { readFile } from "node:fs/promises";
import { dirname, join } from "node:path";
import { type FeatureImage, featureImages, imageVersion } from "@k8sd/k8sd/core/components/feature-images.ts";
import { webFiles } from "./images/make-images.ts";
import { makeImage } from "./images/oci.ts";
import type { TarEntry } from "./images/tar.ts";
import { type MadeImage, writeImage } from "./images/write-image.ts";
import type { RunCommand } from "./run-command.ts";
import type { Obtained, SourceContext } from "./sources/source.ts";

interface ImageProgram {
  /** The entry in packaging/upstream/components.yaml with this program; undefined for busybox, which comes from the host layer. */
  readonly entry: string | undefined;
  /** Below the part's tree. */
  readonly file: string;
  /** Where the public image has the program, so that a manifest works with both. */
  readonly path: string;
  /** For Pods that demand an unprivileged user without naming one. */
  readonly user?: string;
}

export const imagePrograms: { readonly [K in FeatureImage]: ImageProgram } = {
  coredns: { entry: "coredns", file: "bin/features/coredns", path: "coredns" },
  "metrics-server": { entry: "metrics-server", file: "bin/features/metrics-server", path: "metrics-server" },
  // Manifests name this program, which is on the image's PATH.
  "local-path-provisioner": {
    entry: "local-path-provisioner",
    file: "bin/features/local-path-provisioner",
    path: "bin/local-path-provisioner",
  },
  busybox: { entry: undefined, file: "usr/bin/busybox", path: "bin/sh" },
  "metallb-controller": { entry: "metallb", file: "bin/features/metallb-controller", path: "controller" },
  "metallb-speaker": { entry: "metallb", file: "bin/features/metallb-speaker", path: "speaker" },
  traefik: { entry: "traefik", file: "bin/features/traefik", path: "bin/traefik" },
  "cert-manager-controller": {
    entry: "cert-manager",
    file: "bin/features/cert-manager-controller",
    path: "controller",
  },
  "cert-manager-acmesolver": {
    entry: "cert-manager",
    file: "bin/features/cert-manager-acmesolver",
    path: "acmesolver",
    user: "1000",
  },
};

const listDeadlineMs = 10_000;

/**
 * Writes `images/NAME.tar` below the tree: the image of a feature under its public name, so that nodes without a registry run the
 * product's own manifests.
 * @param tree of the part with the program
 */
export async function makeFeatureImage(
  name: FeatureImage,
  tree: string,
  context: SourceContext,
  deps: { readonly run: RunCommand },
): Promise<Obtained & { readonly images: readonly MadeImage[] }> {
  const { file, path, user } = imagePrograms[name];
  const program = join(tree, file);
  const files = name === "busybox" ? await busyboxFiles(program, context, deps.run) : await programFiles(program, path);
  const image = makeImage({
    name: featureImages[name],
    architecture: context.architecture,
    files,
    user,
    entrypoint: [`/${path}`],
  });
  return {
    version: imageVersion(name),
    detail: featureImages[name],
    images: [await writeImage(context.tree, `${name}.tar`, featureImages[name], image)],
  };
}

async function programFiles(program: string, path: string): Promise<readonly TarEntry[]> {
  const folder = dirname(path);
  return [
    ...(folder === "." ? [] : [{ kind: "directory", path: folder, mode: 0o755 } as const]),
    { kind: "file", path, mode: 0o755, content: await readFile(program) },
  ];
}

async function busyboxFiles(program: string, context: SourceContext, run: RunCommand): Promise<readonly TarEntry[]> {
  const applets = await run({ program, args: ["--list"], signal: context.signal, deadlineMs: listDeadlineMs });
  return webFiles(await readFile(program), applets.trim().split("\n"));
}
