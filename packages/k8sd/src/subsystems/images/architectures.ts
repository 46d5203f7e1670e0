import { AppError } from "@k8sd/lib/app-error.ts";

/** Node.js' names that differ from those of images and Kubernetes. */
const goNames: Readonly<Record<string, string>> = { x64: "amd64", ppc64: "ppc64le" };
/** containerd also imports these 32-bit images. */
const alsoRuns: Readonly<Record<string, string>> = { amd64: "386", arm64: "arm" };

export const ownArchitecture: string = goNames[process.arch] ?? process.arch;

/** @param architectures of an archive's images; empty or undefined when they are unknown */
export function runsOn(architectures: readonly string[] | undefined, node: string): boolean {
  if (architectures === undefined || architectures.length === 0) return true;
  return architectures.some((each) => each === node || each === alsoRuns[node]);
}

export function otherArchitecture(architectures: readonly string[], nodes: readonly string[]): string {
  return `its images are for the architecture ${architectures.join(", ")}, not ${[...new Set(nodes)].join(" or ")}`;
}

/** Throws unless one of the nodes can run an image of the archive. */
export function refuseArchitectures(path: string, architectures: readonly string[], nodes: readonly string[]): void {
  if (nodes.some((node) => runsOn(architectures, node))) return;
  throw new AppError("invalid", `cannot import ${path}: ${otherArchitecture(architectures, nodes)}`, {
    remedy: `Build or pull them with '--platform linux/${nodes[0]}'.`,
  });
}
