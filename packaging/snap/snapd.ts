import { join, resolve } from "node:path";
import { cacheDirectory, cacheKey, createCache } from "../upstream/cache.ts";
import { readManifest } from "../upstream/manifest.ts";
import { runCommand } from "../upstream/run-command.ts";
import { createDebian } from "../upstream/sources/debian.ts";

/** Bookworm's snapd runs with the libraries of all later releases. mksquashfs needs liblzo2. */
const wish = { suites: ["bookworm"], packages: ["snapd", "squashfs-tools", "liblzo2-2"], minimum: "2.57~" };

/** Unpacks Debian's snapd into the user's cache, without installing it. @returns the directory with `usr` and `lib` */
export async function unpackSnapd(report: (line: string) => void): Promise<string> {
  const { signal } = new AbortController();
  const { debian: archive } = await readManifest(resolve(import.meta.dirname, "../upstream/components.yaml"));
  const cache = createCache({ directory: cacheDirectory(process.env), signal, report });
  const name = cacheKey("snapd", [wish, process.arch]);
  await cache.obtain("parts", name, async (directory) => {
    await using scratch = await cache.scratch();
    const debian = createDebian({ archive, directory: scratch.path, signal }, { run: runCommand });
    return debian.unpack(wish, join(directory, "tree"));
  });
  return join(cache.path("parts", name), "tree");
}
