import { join } from "node:path";
import { cacheDirectory, cacheKey, createCache } from "./cache.ts";
import { type DebianArchive, readManifest } from "./manifest.ts";
import { runCommand } from "./run-command.ts";
import { createDebian, type Debian, type PackageWish } from "./sources/debian.ts";

interface Place {
  readonly debian: Debian;
  readonly archive: DebianArchive;
  /** The directory to fill. */
  readonly directory: string;
  /** Where it is afterwards. */
  readonly root: string;
}

const downloadDeadlineMs = 10 * 60_000;

/**
 * Gets the Debian packages of a single test, once; the cache keeps them. Nothing is installed on the machine.
 * @param unpack fills the directory and returns the version
 */
export async function obtainPackages(
  name: string,
  wish: PackageWish,
  unpack: (place: Place) => Promise<string>,
): Promise<string> {
  const signal = AbortSignal.timeout(downloadDeadlineMs);
  const report = (line: string): void => console.error(line);
  const cache = createCache({ directory: cacheDirectory(process.env), signal, report });
  const manifest = await readManifest(join(import.meta.dirname, "components.yaml"));
  const key = cacheKey(name, [wish, process.arch]);
  const root = cache.path("parts", key);
  await cache.obtain("parts", key, async (directory) => {
    report(`${name}: getting it from Debian's packages`);
    await using scratch = await cache.scratch();
    const debian = createDebian({ archive: manifest.debian, directory: scratch.path, signal }, { run: runCommand });
    return { source: "debian", version: await unpack({ debian, archive: manifest.debian, directory, root }) };
  });
  return root;
}
