import { readFile } from "node:fs/promises";
import { AppError } from "@k8sd/lib/app-error.ts";
import { parse } from "yaml";

export type SourceName = "release" | "debian" | "go";

interface Release {
  readonly version: string;
  readonly url: string;
  readonly checksum: string;
  /** Path of a program in the archive; absent when the download is the program itself. */
  readonly archivePath?: string;
}

interface DebianPackages {
  readonly suites: readonly string[];
  readonly packages: readonly string[];
  readonly minimum: string;
  readonly below?: string;
  readonly path: string;
  /** A folder below bin/ for all files of the packages, for programs that need their other files. */
  readonly into?: string;
}

/** Debian packages with headers and static libraries. */
export interface Libraries {
  readonly suites: readonly string[];
  readonly packages: readonly string[];
  readonly minimum: string;
}

export interface GoModule {
  readonly version: string;
  readonly directory: string;
  /** C libraries that the program contains. It is built with cgo, and without other libraries when this is absent. */
  readonly libraries?: Libraries;
  /** Build tags. */
  readonly tags?: readonly string[];
  /** Name of a single binary that contains all programs and selects one by its own name. */
  readonly multiCall?: string;
  /** The Go package of each file, when there is no `multiCall`. */
  readonly packages?: Readonly<Record<string, string>>;
  readonly variables: Readonly<Record<string, string>>;
  /** A shell script in the directory that adds sources to a copy of it before the build. */
  readonly prepare?: string;
}

export interface Program {
  readonly name: string;
  readonly version: string;
  readonly files: readonly string[];
  /** True: only when it is requested by name. */
  readonly optional: boolean;
  /** The program whose place it takes when it is requested. Both have the same files. */
  readonly replaces?: string;
  readonly probe?: readonly string[];
  readonly sources: readonly SourceName[];
  readonly release?: Release;
  readonly debian?: DebianPackages;
  readonly go?: GoModule;
}

/** CustomResourceDefinitions in pinned Go modules. */
export interface TypeDefinitions {
  /** The directory with the go.mod and go.sum that pin the modules. */
  readonly directory: string;
  readonly modules: readonly TypeDefinitionModule[];
}

interface TypeDefinitionModule {
  /** The resulting file is manifests/NAME.json. */
  readonly name: string;
  readonly version: string;
  readonly module: string;
  /** The folder in the module. */
  readonly path: string;
  /** Versions that the module has switched off and a feature needs, as `NAME/VERSION`. */
  readonly serve: readonly string[];
}

export interface HostLayer {
  readonly suites: readonly string[];
  readonly packages: readonly string[];
  readonly minimum: string;
  readonly files: readonly string[];
}

export interface DebianArchive {
  readonly mirror: string;
  readonly securityMirror: string;
  readonly keyring: string;
  readonly stable: readonly string[];
}

export interface Manifest {
  readonly programs: readonly Program[];
  readonly typeDefinitions: TypeDefinitions;
  readonly hostLayer: HostLayer;
  readonly debian: DebianArchive;
}

export async function readManifest(path: string): Promise<Manifest> {
  return parseManifest(await readFile(path, "utf8"), path);
}

/** Rejects unknown keys, so that a misspelled setting is not ignored. */
export function parseManifest(text: string, file: string): Manifest {
  const root = fields(parse(text), file, ["programs", "typeDefinitions", "hostLayer", "debian"]);
  const programs = Object.entries(fields(root.programs, "programs")).map(([name, value]) => program(name, value));
  const layer = fields(root.hostLayer, "hostLayer", ["suites", "packages", "minimum", "files"]);
  const debian = fields(root.debian, "debian", ["mirror", "securityMirror", "keyring", "stable"]);
  return {
    programs,
    typeDefinitions: typeDefinitions(root.typeDefinitions, "typeDefinitions"),
    hostLayer: {
      suites: texts(layer.suites, "hostLayer.suites"),
      packages: texts(layer.packages, "hostLayer.packages"),
      minimum: textOf(layer.minimum, "hostLayer.minimum"),
      files: texts(layer.files, "hostLayer.files"),
    },
    debian: {
      mirror: textOf(debian.mirror, "debian.mirror"),
      securityMirror: textOf(debian.securityMirror, "debian.securityMirror"),
      keyring: textOf(debian.keyring, "debian.keyring"),
      stable: texts(debian.stable, "debian.stable"),
    },
  };
}

function program(name: string, value: unknown): Program {
  const at = `programs.${name}`;
  const own = fields(value, at, [
    ...["version", "files", "optional", "replaces", "probe"],
    ...["sources", "release", "debian", "go"],
  ]);
  const version = textOf(own.version, `${at}.version`);
  const sources = texts(own.sources, `${at}.sources`).map((source) => {
    if (source !== "release" && source !== "debian" && source !== "go") {
      throw invalid(`${at}.sources`, "release, debian or go");
    }
    if (own[source] === undefined) throw invalid(`${at}.${source}`, `given, because ${at}.sources names it`);
    return source;
  });
  return {
    name,
    version,
    files: texts(own.files, `${at}.files`),
    sources,
    optional: own.optional === true,
    ...(own.replaces === undefined ? {} : { replaces: textOf(own.replaces, `${at}.replaces`) }),
    ...(own.probe === undefined ? {} : { probe: texts(own.probe, `${at}.probe`) }),
    ...(own.release === undefined ? {} : { release: release(own.release, `${at}.release`, version) }),
    ...(own.debian === undefined ? {} : { debian: debianPackages(own.debian, `${at}.debian`) }),
    ...(own.go === undefined ? {} : { go: goModule(own.go, `${at}.go`, version) }),
  };
}

function release(value: unknown, at: string, version: string): Release {
  const own = fields(value, at, ["url", "checksum", "archivePath"]);
  return {
    version,
    url: textOf(own.url, `${at}.url`),
    checksum: textOf(own.checksum, `${at}.checksum`),
    ...(own.archivePath === undefined ? {} : { archivePath: textOf(own.archivePath, `${at}.archivePath`) }),
  };
}

function debianPackages(value: unknown, at: string): DebianPackages {
  const own = fields(value, at, ["suites", "packages", "minimum", "below", "path", "into"]);
  return {
    suites: texts(own.suites, `${at}.suites`),
    packages: texts(own.packages, `${at}.packages`),
    minimum: textOf(own.minimum, `${at}.minimum`),
    path: textOf(own.path, `${at}.path`),
    ...(own.below === undefined ? {} : { below: textOf(own.below, `${at}.below`) }),
    ...(own.into === undefined ? {} : { into: textOf(own.into, `${at}.into`) }),
  };
}

function goModule(value: unknown, at: string, version: string): GoModule {
  const own = fields(value, at, [
    ...["directory", "multiCall", "packages", "variables"],
    ...["prepare", "tags", "libraries"],
  ]);
  if ((own.multiCall === undefined) === (own.packages === undefined)) {
    throw invalid(at, "given with either multiCall or packages");
  }
  return {
    version,
    directory: textOf(own.directory, `${at}.directory`),
    ...(own.multiCall === undefined ? {} : { multiCall: textOf(own.multiCall, `${at}.multiCall`) }),
    ...(own.packages === undefined ? {} : { packages: textMap(own.packages, `${at}.packages`) }),
    variables: own.variables === undefined ? {} : textMap(own.variables, `${at}.variables`),
    ...(own.prepare === undefined ? {} : { prepare: textOf(own.prepare, `${at}.prepare`) }),
    ...(own.tags === undefined ? {} : { tags: texts(own.tags, `${at}.tags`) }),
    ...(own.libraries === undefined ? {} : { libraries: libraries(own.libraries, `${at}.libraries`) }),
  };
}

function libraries(value: unknown, at: string): Libraries {
  const own = fields(value, at, ["suites", "packages", "minimum"]);
  return {
    suites: texts(own.suites, `${at}.suites`),
    packages: texts(own.packages, `${at}.packages`),
    minimum: textOf(own.minimum, `${at}.minimum`),
  };
}

function typeDefinitions(value: unknown, at: string): TypeDefinitions {
  const own = fields(value, at, ["directory", "modules"]);
  const modules = Object.entries(fields(own.modules, `${at}.modules`)).map(([name, each]) => {
    const place = `${at}.modules.${name}`;
    const module = fields(each, place, ["version", "module", "path", "serve"]);
    return {
      name,
      version: textOf(module.version, `${place}.version`),
      module: textOf(module.module, `${place}.module`),
      path: textOf(module.path, `${place}.path`),
      serve: module.serve === undefined ? [] : texts(module.serve, `${place}.serve`),
    };
  });
  return { directory: textOf(own.directory, `${at}.directory`), modules };
}

function textMap(value: unknown, at: string): Readonly<Record<string, string>> {
  const entries = Object.entries(fields(value, at));
  return Object.fromEntries(entries.map(([key, entry]) => [key, textOf(entry, `${at}.${key}`)]));
}

function fields(value: unknown, at: string, known?: readonly string[]): Record<string, unknown> {
  if (typeof value !== "object" || value === null || Array.isArray(value)) throw invalid(at, "a map");
  const own = value as Record<string, unknown>;
  const unknown = known === undefined ? undefined : Object.keys(own).find((key) => !known.includes(key));
  if (unknown !== undefined) throw new AppError("invalid", `cannot use ${at}: unknown key ${unknown}`, { field: at });
  return own;
}

function texts(value: unknown, at: string): readonly string[] {
  if (!Array.isArray(value) || value.length === 0) throw invalid(at, "a list that is not empty");
  return value.map((entry: unknown, index) => textOf(entry, `${at}[${index}]`));
}

function textOf(value: unknown, at: string): string {
  if (typeof value !== "string" || value === "") throw invalid(at, "a text (quote numbers)");
  return value;
}

function invalid(field: string, wanted: string): AppError {
  return new AppError("invalid", `cannot use packaging/upstream/components.yaml: ${field} must be ${wanted}`, {
    field,
  });
}

/** Replaces each {name} in a template; throws for an unknown name. */
export function fillTemplate(template: string, values: Readonly<Record<string, string>>): string {
  return template.replaceAll(/\{(\w+)\}/g, (_, key: string) => {
    const value = values[key];
    if (value === undefined) throw invalid(template, `without {${key}}`);
    return value;
  });
}
