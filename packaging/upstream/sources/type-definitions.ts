import { mkdir, readdir, readFile, writeFile } from "node:fs/promises";
import { join } from "node:path";
import { AppError } from "@k8sd/lib/app-error.ts";
import { parseAllDocuments } from "yaml";
import type { TypeDefinitions } from "../manifest.ts";
import type { RunCommand } from "../run-command.ts";
import { goEnvironment } from "./go-build.ts";
import type { Obtained, SourceContext } from "./source.ts";

/** The largest module has 15 MB. */
const downloadDeadlineMs = 300_000;

/** Writes `manifests/NAME.json` below the tree: a list with all CustomResourceDefinitions of a module's folder. */
export async function typeDefinitionsFromGo(
  definitions: TypeDefinitions,
  context: SourceContext,
  options: { readonly repository: string },
  deps: { readonly run: RunCommand },
): Promise<Obtained> {
  const manifests = join(context.tree, "manifests");
  await mkdir(manifests, { recursive: true });
  for (const { name, module, version, path, serve } of definitions.modules) {
    const printed = await deps.run({
      program: "go",
      args: ["mod", "download", "-json", `${module}@v${version}`],
      cwd: join(options.repository, definitions.directory),
      env: goEnvironment,
      signal: context.signal,
      deadlineMs: downloadDeadlineMs,
    });
    const { Dir } = JSON.parse(printed) as { readonly Dir: string };
    const items = (await readTypeDefinitions(join(Dir, path))).map((each) => withServed(each, serve));
    // One JSON file is read in milliseconds; the YAML files take a second.
    const list = { apiVersion: "v1", kind: "List", items };
    await writeFile(join(manifests, `${name}.json`), `${JSON.stringify(list)}\n`);
  }
  const detail = definitions.modules.map(({ name, version }) => `${name} ${version}`).join(", ");
  return { version: "1", detail };
}

/** Reads the YAML files of a folder in the order of their names. Other objects in them, such as policies, are left out. */
export async function readTypeDefinitions(folder: string): Promise<readonly TypeDefinition[]> {
  const files = (await readdir(folder)).filter((name) => name.endsWith(".yaml")).toSorted();
  const texts = await Promise.all(files.map((name) => readFile(join(folder, name), "utf8")));
  const found = texts
    .flatMap((text) => parseAllDocuments(text).map((document): unknown => document.toJS()))
    .filter((value) => isTypeDefinition(value));
  if (found.length === 0) throw new AppError("invalid", `cannot find CustomResourceDefinitions in ${folder}`);
  return found;
}

interface TypeDefinition {
  readonly metadata: { readonly name: string };
  readonly spec: { readonly versions: readonly { readonly name: string; readonly served: boolean }[] };
}

function withServed({ metadata, spec, ...rest }: TypeDefinition, serve: readonly string[]): TypeDefinition {
  const versions = spec.versions.map((each) =>
    serve.includes(`${metadata.name}/${each.name}`) ? { ...each, served: true } : each,
  );
  return { ...rest, metadata, spec: { ...spec, versions } };
}

function isTypeDefinition(value: unknown): value is TypeDefinition {
  return typeof value === "object" && value !== null && Reflect.get(value, "kind") === "CustomResourceDefinition";
}
