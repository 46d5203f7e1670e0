import { mkdir, rm, symlink } from "node:fs/promises";
import { join } from "node:path";
import { type FeatureImage, featureImages } from "@k8sd/k8sd/core/components/feature-images.ts";
import { buildPrograms } from "../packaging/stage/build-programs.ts";
import { stageSnap } from "../packaging/stage/stage.ts";
import { type Components, ensureComponents } from "../packaging/upstream/ensure-components.ts";

export interface StageOptions {
  /** False to build only the programs of this repository, which takes a few seconds. */
  readonly kubernetes: boolean;
  readonly images?: readonly FeatureImage[];
  readonly signal?: AbortSignal;
  readonly report?: (line: string) => void;
}

/** The programs and images that test hosts need. */
export interface Staged {
  /** Directory that is `$SNAP` in a host. */
  readonly snap: string;
  /** Overlay layers for /usr. */
  readonly usrLayers: readonly string[];
  /** Absolute paths of image archives. */
  readonly images: readonly string[];
  /** Environment in which `stagedForTests` returns the same result. */
  readonly env: Readonly<Record<string, string>>;
}

export const allImages = Object.keys(featureImages) as readonly FeatureImage[];

const repository = join(import.meta.dirname, "..");
const variable = "K8SD_STAGED";

/** Builds the programs and combines them with the upstream programs like the snap. */
export async function stage(options: StageOptions): Promise<Staged> {
  const report = options.report ?? ((line: string) => console.error(line));
  const [components] = await Promise.all([
    options.kubernetes ? ensureComponents({ ...options, testHosts: true, report }) : undefined,
    buildPrograms(),
  ]);
  const snap = join(repository, "dist", options.kubernetes ? "snap" : "snap-agent-only");
  await stageSnap({ out: snap, ...(components === undefined ? {} : { components: components.root }) });
  const layer = await commandLayer();
  const staged = {
    snap,
    usrLayers: [layer, ...(components === undefined ? [] : [components.usr])],
    images: imagesOf(components),
  };
  // Tests of the datastore compare it with etcd.
  const etcd = options.kubernetes ? { K8SD_TEST_ETCD: join(snap, "bin") } : {};
  return { ...staged, env: { ...etcd, [variable]: JSON.stringify(staged) } };
}

/**
 * Returns the files that `npm test` has prepared, or prepares them for a test that was started directly.
 * @param options.images images of features, for the tests that deploy them. Each node imports all of its images at its start.
 */
export async function stagedForTests(options: Pick<StageOptions, "images"> = {}): Promise<Staged> {
  const given = process.env[variable];
  if (given === undefined) return stage({ kubernetes: true, ...options });
  const staged = { ...(JSON.parse(given) as Omit<Staged, "env">), env: { [variable]: given } };
  if (options.images === undefined) return staged;
  return {
    ...staged,
    images: imagesOf(await ensureComponents({ ...options, testHosts: true, report: console.error })),
  };
}

function imagesOf(components: Components | undefined): readonly string[] {
  return components?.images.map((image) => image.archive) ?? [];
}

/** Creates a layer that contains only the commands. */
async function commandLayer(): Promise<string> {
  const layer = join(repository, "dist", "host-usr");
  const bin = join(layer, "local", "bin");
  await mkdir(bin, { recursive: true });
  for (const command of ["k8s", "k8sd"]) {
    await rm(join(bin, command), { force: true });
    await symlink(`/snap/k8s/current/bin/${command}`, join(bin, command));
  }
  return layer;
}
