import { readdir, readFile } from "node:fs/promises";
import { basename, join } from "node:path";
import { type FeatureImage, featureImages } from "@k8sd/k8sd/core/components/feature-images.ts";
import { AppError } from "@k8sd/lib/app-error.ts";
import { type Cache, cacheKey } from "./cache.ts";
import { conformanceTests, conformanceTools, makeConformanceImage } from "./conformance-image.ts";
import { gatewayConformance, makeEchoImage } from "./echo-image.ts";
import { imagePrograms, makeFeatureImage } from "./feature-images.ts";
import { makeImages } from "./images/make-images.ts";
import type { MadeImage } from "./images/write-image.ts";
import type { HostLayer, Manifest, Program, TypeDefinitions } from "./manifest.ts";
import type { Programs } from "./programs.ts";
import { runCommand } from "./run-command.ts";
import type { createDebian } from "./sources/debian.ts";
import { copyTree, type FolderFile, findFiles, findInFolder } from "./sources/folder.ts";
import { hostLayerFromDebian } from "./sources/host-layer.ts";
import type { Obtained, SourceContext } from "./sources/source.ts";
import { typeDefinitionsFromGo } from "./sources/type-definitions.ts";

export interface ObtainedProgram extends Obtained {
  readonly name: string;
  /** folder, release, debian or go. */
  readonly source: string;
}

export interface PartRecord extends ObtainedProgram {
  readonly images?: readonly MadeImage[];
}

export interface Part {
  readonly name: string;
  readonly key: string;
  /** @param need gets another part first */
  make(context: SourceContext, need: (part: Part) => Promise<unknown>): Promise<PartRecord>;
}

export const typeDefinitionsName = "type-definitions";
const repository = join(import.meta.dirname, "..", "..");

export interface PlanDeps {
  readonly folder: string | undefined;
  readonly architecture: string;
  readonly cache: Cache;
  readonly programs: Programs;
  readonly apt: () => Promise<ReturnType<typeof createDebian>>;
}

export interface Selection {
  /** Names of optional programs. */
  readonly also: readonly string[];
  readonly images: readonly FeatureImage[];
  readonly testHosts: boolean;
}

/** Returns the necessary parts, each with a cache key of all its inputs. */
export async function planParts(manifest: Manifest, selection: Selection, deps: PlanDeps): Promise<readonly Part[]> {
  const programs = selectPrograms(manifest.programs, selection.also);
  const layer = await layerPart(manifest.hostLayer, deps);
  return [
    ...(await Promise.all(programs.map((program) => programPart(program, deps)))),
    ...(selection.testHosts ? [layer, await imagesPart(layer, deps)] : []),
    await typeDefinitionsPart(manifest.typeDefinitions, deps),
    ...(await Promise.all(selection.images.map((name) => featureImagePart(name, manifest, layer, deps)))),
    ...(selection.also.includes(conformanceTests) ? [await conformanceImagePart(manifest, deps)] : []),
    ...(await Promise.all(
      programs.filter(({ name }) => name === gatewayConformance).map((suite) => echoImagePart(suite, deps)),
    )),
  ];
}

function selectPrograms(all: readonly Program[], also: readonly string[]): readonly Program[] {
  const unknown = also.find((name) => !all.some((program) => program.name === name));
  if (unknown !== undefined) {
    const names = all.map((program) => program.name).join(", ");
    throw new AppError("invalid", `cannot get ${unknown}: it is not in packaging/upstream/components.yaml`, {
      field: unknown,
      remedy: `name one of ${names}`,
    });
  }
  const wanted = all.filter((program) => !program.optional || also.includes(program.name));
  return wanted.filter(({ name }) => !wanted.some(({ replaces }) => replaces === name));
}

async function programPart(program: Program, deps: PlanDeps): Promise<Part> {
  const found = deps.folder === undefined ? undefined : await findInFolder(deps.folder, program.files);
  const inputs = found === undefined ? await goInputs(program) : found.map((file: FolderFile) => file.mark);
  return {
    name: program.name,
    key: cacheKey(program.name, [{ ...program, go: program.go && movable(program.go) }, deps.architecture, inputs]),
    make: async (context) => ({ name: program.name, ...(await deps.programs.obtain(program, found, context)) }),
  };
}

/** Keys name a Go module's directory under a fixed prefix, so that moving the directories rebuilds nothing. */
function movable<T extends { readonly directory: string }>(entry: T): T {
  return { ...entry, directory: `test/kubernetes/${basename(entry.directory)}` };
}

async function goInputs(program: Program): Promise<unknown> {
  return program.go === undefined ? [] : sourceTexts(join(repository, program.go.directory));
}

async function layerPart(layer: HostLayer, deps: PlanDeps): Promise<Part> {
  const { folder } = deps;
  const mark = folder === undefined ? undefined : await findFiles(join(folder, "usr"), layer.files);
  const code = await readFile(join(import.meta.dirname, "sources", "host-layer.ts"), "utf8");
  return {
    name: "host-layer",
    key: cacheKey("host-layer", [layer, deps.architecture, mark ?? code]),
    async make(context) {
      if (folder !== undefined && mark !== undefined) {
        await copyTree(folder, "usr", context.tree);
        return { name: "host-layer", source: "folder", version: "as it is", detail: folder };
      }
      const made = await hostLayerFromDebian(layer, context, { debian: await deps.apt() });
      return { name: "host-layer", source: "debian", ...made };
    },
  };
}

async function imagesPart(layer: Part, deps: PlanDeps): Promise<Part> {
  const code = await sourceTexts(join(import.meta.dirname, "images"));
  return {
    name: "images",
    key: cacheKey("images", [layer.key, deps.architecture, code]),
    async make(context, need) {
      await need(layer);
      const busybox = join(deps.cache.path("parts", layer.key), "tree", "usr", "bin", "busybox");
      return { name: "images", source: "local", ...(await makeImages(context, { run: runCommand, busybox })) };
    },
  };
}

/** An image needs its program, which is not in the result by itself. */
async function featureImagePart(name: FeatureImage, manifest: Manifest, layer: Part, deps: PlanDeps): Promise<Part> {
  const program = manifest.programs.find((each) => each.name === imagePrograms[name].entry);
  const source = program === undefined ? layer : await programPart(program, deps);
  const code = await imageCode("feature-images.ts");
  return {
    name: `image of ${name}`,
    key: cacheKey(`image-${name}`, [featureImages[name], source.key, deps.architecture, code]),
    async make(context, need) {
      await need(source);
      const tree = join(deps.cache.path("parts", source.key), "tree");
      const made = await makeFeatureImage(name, tree, context, { run: runCommand });
      return { name: `image of ${name}`, source: "local", ...made };
    },
  };
}

/** The image of the Pods that Kubernetes' own end-to-end tests start. */
async function conformanceImagePart(manifest: Manifest, deps: PlanDeps): Promise<Part> {
  const names = [conformanceTests, conformanceTools];
  const programs = selectPrograms(manifest.programs, names).filter(({ name }) => names.includes(name));
  const sources = await Promise.all(programs.map((program) => programPart(program, deps)));
  const code = await imageCode("conformance-image.ts");
  return {
    name: "image of conformance tests",
    key: cacheKey("image-conformance", [sources.map(({ key }) => key), deps.architecture, code]),
    async make(context, need) {
      await Promise.all(sources.map(need));
      const trees = sources.map(({ key }) => join(deps.cache.path("parts", key), "tree"));
      const made = await makeConformanceImage(trees, context, { repository }, { run: runCommand });
      return { name: "image of conformance tests", source: "local", ...made };
    },
  };
}

/** The image of the Pods that the Gateway API's tests start. */
async function echoImagePart(suite: Program, deps: PlanDeps): Promise<Part> {
  const source = await programPart(suite, deps);
  const name = "image of the echo server";
  return {
    name,
    key: cacheKey("image-echo", [source.key, deps.architecture, await imageCode("echo-image.ts")]),
    async make(context, need) {
      await need(source);
      const made = await makeEchoImage(join(deps.cache.path("parts", source.key), "tree"), context);
      return { name, source: "local", ...made };
    },
  };
}

async function imageCode(file: string): Promise<readonly unknown[]> {
  const shared = await sourceTexts(join(import.meta.dirname, "images"));
  return [...shared, await readFile(join(import.meta.dirname, file), "utf8")];
}

async function typeDefinitionsPart(definitions: TypeDefinitions, deps: PlanDeps): Promise<Part> {
  const { folder } = deps;
  const files = definitions.modules.map(({ name }) => `${name}.json`);
  const mark = folder === undefined ? undefined : await findFiles(join(folder, "manifests"), files);
  const inputs = mark ?? [
    await sourceTexts(join(repository, definitions.directory)),
    await readFile(join(import.meta.dirname, "sources", "type-definitions.ts"), "utf8"),
  ];
  return {
    name: typeDefinitionsName,
    key: cacheKey("type-definitions", [movable(definitions), inputs]),
    async make(context) {
      if (folder !== undefined && mark !== undefined) {
        await copyTree(folder, "manifests", context.tree);
        return { name: typeDefinitionsName, source: "folder", version: "as it is", detail: folder };
      }
      const made = await typeDefinitionsFromGo(definitions, context, { repository }, { run: runCommand });
      return { name: typeDefinitionsName, source: "go", ...made };
    },
  };
}

/** Names and contents of the source files in a folder, without tests. */
async function sourceTexts(directory: string): Promise<readonly (readonly [string, string])[]> {
  const names = (await readdir(directory)).filter((name) => !name.endsWith(".test.ts")).toSorted();
  return Promise.all(names.map(async (name) => [name, await readFile(join(directory, name), "utf8")] as const));
}
