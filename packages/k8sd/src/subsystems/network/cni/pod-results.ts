import { watch } from "node:fs";
import { mkdir } from "node:fs/promises";
import { join } from "node:path";
import { namesIn, readTextOrEmpty } from "@k8sd/lib/read-file.ts";
import { networkName } from "../../../core/components/cni-config.ts";
import type { Paths } from "../../../core/host/paths.ts";

const directoryOf = ({ cniState }: Pick<Paths, "cniState">): string => join(cniState, "results");

/** Reads what the container runtime remembers of the network of each Pod: the plugins' configuration and result, as JSON. */
export async function readPodResults(paths: Pick<Paths, "cniState">): Promise<readonly string[]> {
  const directory = directoryOf(paths);
  const names = (await namesIn(directory)).filter((name) => name.startsWith(`${networkName}-`));
  const texts = await Promise.all(names.map((name) => readTextOrEmpty(join(directory, name))));
  // The Pod may have ended since.
  return texts.filter((text) => text !== "");
}

/** Calls the listener when the network of a Pod is ready or removed, until the signal aborts. */
export async function watchPodResults(
  paths: Pick<Paths, "cniState">,
  signal: AbortSignal,
  changed: () => void,
): Promise<void> {
  const directory = directoryOf(paths);
  // The plugins create it with the first Pod.
  await mkdir(directory, { recursive: true, mode: 0o700 });
  try {
    watch(directory, { persistent: false, signal }, changed).on("error", changed);
  } catch {
    // No inotify instance is free. The API server tells the addresses later.
  }
}
