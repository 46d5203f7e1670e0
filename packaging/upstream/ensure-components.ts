import { randomUUID } from "node:crypto";
import { rename, symlink } from "node:fs/promises";
import { join } from "node:path";
import type { FeatureImage } from "@k8sd/k8sd/core/components/feature-images.ts";
import { AppError, errorText } from "@k8sd/lib/app-error.ts";
import { type Cache, cacheDirectory, cacheKey, createCache, linkTree } from "./cache.ts";
import type { MadeImage } from "./images/write-image.ts";
import { readManifest } from "./manifest.ts";
import { type ObtainedProgram, type Part, type PartRecord, planParts, typeDefinitionsName } from "./parts.ts";
import { createPrograms } from "./programs.ts";
import { runCommand } from "./run-command.ts";
import { createDebian } from "./sources/debian.ts";
import { createDownloader } from "./sources/download.ts";
import { checkFolder } from "./sources/folder.ts";
import { goBuildBytes } from "./sources/go-build.ts";

export interface EnsureOptions {
  readonly signal?: AbortSignal;
  /** The user's folder with some or all of the programs. Default: K8SD_COMPONENTS_DIR. */
  readonly from?: string;
  /** Names of optional programs in packaging/upstream/components.yaml to get too. */
  readonly also?: readonly string[];
  /** True: also the layer and the images of test hosts, which no package contains. */
  readonly testHosts?: boolean;
  /** Images of features to make too. */
  readonly images?: readonly FeatureImage[];
  /** True: only the types of features, which take seconds. */
  readonly onlyTypes?: boolean;
  /** Default: the user's cache directory. */
  readonly cache?: string;
  readonly report: (line: string) => void;
}

export interface Components {
  /** The directory with all of the following. It never changes. */
  readonly root: string;
  /** kube-*, kubelet, kubectl, containerd with its shim, ctr, runc, etcd, etcdctl. */
  readonly bin: string;
  readonly cni: string;
  /** An overlay for a test host's /usr. It exists only with `testHosts`. */
  readonly usr: string;
  /** OCI archives with absolute paths. */
  readonly images: readonly MadeImage[];
  readonly programs: readonly ObtainedProgram[];
}

const repository = join(import.meta.dirname, "..", "..");

/** Gets the upstream programs and CRDs of a package, and whatever else the options name, each from the first source that works. */
export async function ensureComponents(options: EnsureOptions): Promise<Components> {
  const signal = options.signal ?? new AbortController().signal;
  const folder = options.from ?? (process.env.K8SD_COMPONENTS_DIR || undefined);
  if (folder !== undefined) await checkFolder(folder);
  const cache = createCache({
    directory: options.cache ?? cacheDirectory(process.env),
    signal,
    report: options.report,
  });
  const manifest = await readManifest(join(import.meta.dirname, "components.yaml"));
  const architecture = goArchitecture(process.arch);
  await using stack = new AsyncDisposableStack();

  const apt = createLazy(async () => {
    const scratch = stack.use(await cache.scratch());
    return createDebian({ archive: manifest.debian, directory: scratch.path, signal }, { run: runCommand });
  });
  const programs = createPrograms(
    { repository, neededBytes: goBuildBytes },
    { run: runCommand, downloader: createDownloader(), debian: apt },
  );
  const selection = { also: options.also ?? [], images: options.images ?? [], testHosts: options.testHosts ?? false };
  const all = await planParts(manifest, selection, { folder, architecture, cache, programs, apt });
  const parts = options.onlyTypes === true ? all.filter(({ name }) => name === typeDefinitionsName) : all;
  const rootName = cacheKey(
    "components",
    parts.map((part) => part.key),
  );
  const existing = await cache.find<readonly PartRecord[]>("components", rootName);
  const begun = new Map<string, Promise<PartRecord>>();
  const records = existing ?? (await make(parts, rootName));
  if (selection.testHosts) await pointCurrentAt(cache, rootName);
  return describe(cache.path("components", rootName), records);

  async function make(wanted: readonly Part[], name: string): Promise<readonly PartRecord[]> {
    // A failure does not stop the other parts. They are cached, and all failures are reported together.
    const results = await Promise.allSettled(wanted.map((part) => obtainPart(part)));
    signal.throwIfAborted();
    const failures = results.flatMap((each) => (each.status === "rejected" ? [each.reason as unknown] : []));
    if (failures.length > 0) throw missing(failures);
    const obtained = results.flatMap((each) => (each.status === "fulfilled" ? [each.value] : []));
    await cache.obtain("components", name, async (directory) => {
      for (const part of wanted) await linkTree(join(cache.path("parts", part.key), "tree"), directory);
      return obtained;
    });
    await cache.prune();
    return obtained;
  }

  function obtainPart(part: Part): Promise<PartRecord> {
    const running = begun.get(part.key) ?? startPart(part);
    begun.set(part.key, running);
    return running;
  }

  async function startPart(part: Part): Promise<PartRecord> {
    const started = Date.now();
    let made = false;
    try {
      const record = await cache.obtain("parts", part.key, async (directory) => {
        made = true;
        await using scratch = await cache.scratch();
        const tree = join(directory, "tree");
        const context = { tree, scratch: scratch.path, architecture, signal, report: options.report };
        return await part.make(context, obtainPart);
      });
      const how = made ? `from ${record.source} (${record.detail}) in ${elapsed(started)}` : "in the cache";
      options.report(`${part.name}: ${record.version} ${how}`);
      return record;
    } catch (error) {
      if (!signal.aborted) options.report(`${part.name}: missing`);
      throw error;
    }
  }
}

/** Lets the link `current` point to the components of this run, for tests and scripts. */
async function pointCurrentAt(cache: Cache, rootName: string): Promise<void> {
  const temporary = join(cache.directory, `current.${randomUUID()}`);
  await symlink(join("components", rootName), temporary);
  await rename(temporary, join(cache.directory, "current"));
}

function describe(root: string, records: readonly PartRecord[]): Components {
  const images = records.flatMap((record) => record.images ?? []);
  return {
    root,
    bin: join(root, "bin"),
    cni: join(root, "bin", "cni"),
    usr: join(root, "usr"),
    images: images.map((image) => ({ ...image, archive: join(root, image.archive) })),
    programs: records.map(({ name, version, source, detail }) => ({ name, version, source, detail })),
  };
}

function missing(failures: readonly unknown[]): AppError {
  const remedies = failures.flatMap((each) =>
    each instanceof AppError && each.remedy !== undefined ? [each.remedy] : [],
  );
  return new AppError("unavailable", [...new Set(failures.map(errorText))].join("\n"), {
    remedy: [...new Set(remedies)].join("\n") || "see packaging/upstream/README.md for what each source needs",
    cause: failures[0],
  });
}

function goArchitecture(name: string): string {
  if (name === "x64") return "amd64";
  if (name === "arm64") return "arm64";
  throw new AppError("invalid", `cannot get Kubernetes for ${name}: only x64 and arm64 are supported`);
}

function elapsed(started: number): string {
  return `${((Date.now() - started) / 1000).toFixed(1)} s`;
}

function createLazy<T>(make: () => Promise<T>): () => Promise<T> {
  let value: Promise<T> | undefined;
  return () => {
    value ??= make();
    return value;
  };
}
