import { createHash } from "node:crypto";
import { rename, stat } from "node:fs/promises";
import { join } from "node:path";
import { isDeepStrictEqual } from "node:util";
import { AppError, isMissingFile } from "@k8sd/lib/app-error.ts";
import { exists, namesIn, readEditedText, readTextIfThere, readTextOrEmpty } from "@k8sd/lib/read-file.ts";
import { removeFile, type TextFileSpec, writeFileAtomic, writeFileIfChanged } from "@k8sd/lib/write-file.ts";
import { z } from "zod";
import type { Paths } from "../paths.ts";
import { parseArgs, repeatedArgs, updateArgs, validateArgs } from "./args-file.ts";
import { updateChain } from "./cni-chain.ts";
import { parseEnv, updateEnv, validateEnv } from "./env-file.ts";
import { contentOfFile, formsOfFile, hasSameContent } from "./file-content.ts";
import { fitToManualArgs } from "./manual-args.ts";
import { type Edit, eitherOf, keepEdits, replaceEdits, type Settings, type Written, without } from "./manual-edits.ts";

/** The files that a service reads when it starts. */
export interface ServiceFilesSpec {
  /** The service's name in the contract: "kubelet", "kube-apiserver", "k8s-datastore". */
  readonly name: string;
  /**
   * Values by flag (with its dashes), written to `$SNAP_COMMON/args/<name>` in the contract's format. They never pass through a
   * shell.
   */
  readonly args: Readonly<Record<string, string>>;
  readonly env: Readonly<Record<string, string>>;
  readonly files: readonly TextFileSpec[];
  /** Paths of those `files` that the running service reads again, so that a change needs no restart. */
  readonly reloads?: readonly string[];
  /** Names of these files in earlier versions, by their present paths. */
  readonly formerPaths?: Readonly<Record<string, string>>;
  /** Directories of other people's files that the service reads as well. */
  readonly includes?: readonly string[];
  /** Files with the service's credentials, which others write and the service reads only when it starts. */
  readonly credentials?: readonly string[];
  /** Others write these files when the service has to start again. */
  readonly restartMarks?: readonly string[];
  /** Flags that only count at the first start. Once written, they are not changed. */
  readonly settledArgs?: readonly string[];
  /** Addresses and ranges that `run-service` adds to `NO_PROXY`. A change takes effect at the next start, and causes none. */
  readonly noProxy?: readonly string[];
  /**
   * Returns the `args` and `files` that fit arguments which the user has written into the argument file.
   * @throws when one of them is invalid
   */
  readonly fitTo?: (manual: Settings) => Pick<ServiceFilesSpec, "args" | "files">;
}

/** A new certificate is valid from so long before its issue on. */
const backdatedMs = 3_600_000;

/**
 * Record of everything that k8sd wrote for a service: settings of its argument and environment file by name, and digests of its
 * other files by path, one for each of their forms.
 */
interface Applied {
  readonly args: Written;
  readonly env: Written;
  readonly files: Written;
  /** Digest of the settings before `fitTo`, while that changes them. */
  readonly unfitted?: string | undefined;
}

/** Earlier versions recorded only the names. */
const written = z
  .union([z.array(z.string()), z.record(z.string(), z.array(z.string()).nullable())])
  .transform(
    (record): Written => (Array.isArray(record) ? Object.fromEntries(record.map((name) => [name, null])) : record),
  );
const appliedSchema = z
  .object({
    args: written,
    lasting: written.default({}),
    env: written,
    files: written.default({}),
    unfitted: z.string().optional(),
  })
  .transform(({ args, lasting, ...rest }): Applied => ({ args: { ...args, ...lasting }, ...rest }));

/**
 * Flags without which stored data is unreadable are recorded in a field that earlier releases do not know. After a rollback, such a
 * release takes them for the user's and keeps them.
 */
function storedForm(applied: Applied): object {
  const lasting = Object.entries(applied.args).filter(([name]) => name.startsWith("--encryption-provider-config"));
  if (lasting.length === 0) return applied;
  const args = without(
    applied.args,
    lasting.map(([name]) => name),
  );
  return { ...applied, args, lasting: Object.fromEntries(lasting) };
}

/** Whether to keep the user's changes to k8sd's settings. Settings that the user added always stay. */
export type Edits = "keep" | "replace";

/** The necessary changes to the files of a service. */
export interface ServiceFilesChange {
  /** Paths of the files that change. */
  readonly paths: readonly string[];
  /** The user's changes that are kept. For a changed file, the name is its path. */
  readonly edits: readonly Edit[];
  /** Set when the files change only because the user has edited the arguments. */
  readonly followsEdit?: true;
  /** Why k8sd's settings do not follow the user's arguments. */
  readonly invalid?: string;
}

/** Contents by path; null for a missing file. */
export type SavedFiles = Readonly<Record<string, string | null>>;

/** Writes the files of services, in the same way for every service manager. */
export interface ServiceFiles {
  /** Returns what `apply` would do, without changing anything. */
  preview(spec: ServiceFilesSpec, edits: Edits): Promise<ServiceFilesChange>;
  apply(spec: ServiceFilesSpec, edits: Edits): Promise<"unchanged" | "changed">;
  /** Renames files of an earlier version, and completes its record with the values and files that it wrote. */
  adopt(spec: ServiceFilesSpec): Promise<void>;
  /** True when a file was changed after the service was started. */
  isOutdated(
    spec: Pick<ServiceFilesSpec, "name" | "files" | "reloads" | "includes" | "credentials" | "restartMarks">,
  ): Promise<boolean>;
  /** Returns the current files, so that a change can be undone with `restore`. */
  save(spec: ServiceFilesSpec): Promise<SavedFiles>;
  restore(saved: SavedFiles): Promise<void>;
  /** Deletes a service's files, with the lines that the user added. Other configuration files stay if the user changed them. */
  remove(name: string): Promise<void>;
}

export function createServiceFiles(paths: Pick<Paths, "args" | "appliedArgs" | "startedArgs">): ServiceFiles {
  const argsPath = (name: string): string => join(paths.args, checkedServiceName(name));
  const envPath = (name: string): string => join(paths.args, `${checkedServiceName(name)}-env`);
  const appliedPath = (name: string): string => join(paths.appliedArgs, `${checkedServiceName(name)}.json`);
  const noProxyPath = (name: string): string => join(paths.appliedArgs, `${checkedServiceName(name)}.no-proxy`);
  const startedPath = (name: string): string => join(paths.startedArgs, checkedServiceName(name));

  async function readApplied(name: string): Promise<Applied> {
    const text = await readTextOrEmpty(appliedPath(name));
    return text === "" ? { args: {}, env: {}, files: {} } : appliedSchema.parse(JSON.parse(text));
  }

  const writeApplied = (name: string, applied: Applied): Promise<void> =>
    writeFileAtomic({ path: appliedPath(name), content: JSON.stringify(storedForm(applied)), mode: 0o600 });

  async function writeNoProxy({ name, noProxy }: ServiceFilesSpec): Promise<void> {
    if (noProxy === undefined) return;
    await writeFileIfChanged({ path: noProxyPath(name), content: `${noProxy.join(",")}\n`, mode: 0o600 });
  }

  /**
   * Returns the digests that earlier versions did not record. They wrote the record last, so the user has changed every file that is
   * newer than the record.
   */
  async function findFiles({ name, files }: ServiceFilesSpec): Promise<Written> {
    const recordedAt = await modifiedAt(appliedPath(name));
    const found = files.map(async ({ path }): Promise<readonly (readonly [string, readonly string[]])[]> => {
      const text = await readTextIfThere(path);
      if (text === undefined) return [];
      const isEdited = (await modifiedAt(path)) > recordedAt;
      return [[path, isEdited ? [] : [digestOf(text)]]];
    });
    return Object.fromEntries((await Promise.all(found)).flat());
  }

  /** Keeps the user's changes, because the record moves with the file. */
  async function adoptFormerPaths({ name, formerPaths = {} }: ServiceFilesSpec): Promise<Applied> {
    let applied = await readApplied(name);
    for (const [path, former] of Object.entries(formerPaths)) {
      if (!(await exists(former))) continue;
      const known = applied.files[former];
      if (known !== undefined) {
        applied = { ...applied, files: { ...applied.files, [path]: known } };
        await writeApplied(name, applied);
      }
      if (await exists(path)) await removeFile(former);
      else await rename(former, path);
    }
    return applied;
  }

  async function plan(given: ServiceFilesSpec, how: Edits) {
    validateArgs(given.name, given.args);
    validateEnv(given.name, given.env);
    const applied = await readApplied(given.name);
    const [argsText, envText] = await Promise.all([
      readEditedText(argsPath(given.name)),
      readEditedText(envPath(given.name)),
    ]);
    const { spec, invalid } = fitToManualArgs(given, argsText ?? "", applied.args, how);
    const present = parseArgs(argsText ?? "");
    const presentEnv = parseEnv(envText ?? "");
    // A settled flag keeps its value and does not count as the user's change.
    // So does one with the user's lines above k8sd's, because some flags take a list in that way.
    const extended = repeatedArgs(argsText ?? "").filter((name) => present.get(name) === spec.args[name]);
    const settled =
      how === "keep" ? [...(spec.settledArgs ?? []), ...extended].filter((name) => present.has(name)) : [];
    const wanted = without(spec.args, settled);
    const known = without(applied.args, settled);
    // A deleted file is written completely, so that users can restore k8sd's settings by deleting it. So is an empty one, which a
    // power cut may leave.
    const args =
      how === "keep" && present.size > 0
        ? keepEdits(wanted, known, present)
        : { ...replaceEdits(wanted, known), edits: [] };
    const env =
      how === "keep" && presentEnv.size > 0
        ? keepEdits(spec.env, applied.env, presentEnv)
        : { ...replaceEdits(spec.env, applied.env), edits: [] };
    const changes: TextFileSpec[] = [];
    const change = (path: string, text: string | undefined, after: { text: string; changed: boolean }): void => {
      if (text === undefined ? path === argsPath(spec.name) || after.changed : after.changed)
        changes.push({ path, content: after.text, mode: 0o600 });
    };
    change(argsPath(spec.name), argsText, updateArgs(argsText ?? "", args));
    change(envPath(spec.name), envText, updateEnv(envText ?? "", env));
    const edits: Edit[] = [...args.edits, ...env.edits];
    const files: Record<string, readonly string[]> = {};
    for (const file of spec.files) {
      const { path, content } = file;
      const text = await readTextIfThere(path);
      const digests = applied.files[path];
      const updated = how === "replace" ? content : updatedText(file, text ?? "", digests);
      if (updated === undefined) edits.push({ name: path, ours: content, theirs: text });
      else if (updated !== text) changes.push({ ...file, content: updated });
      // The record of a changed file stays, so that the file is k8sd's again when the user takes the change back.
      if (updated === undefined) files[path] = digests ?? [];
      // Parsing the files in each pass would keep an idle node busy.
      else if (updated === text && digests?.[0] === digestOf(content) && digests.length > 1) files[path] = digests;
      else files[path] = digestsOf(file);
    }
    const next: Applied = {
      args: { ...without(applied.args, Object.keys(known)), ...writtenOf(wanted) },
      env: writtenOf(spec.env),
      files,
      ...(spec !== given && { unfitted: digestOfSettings(given) }),
    };
    return { applied, next, changes, edits, invalid };
  }

  /** True when k8sd's own settings are the same as at the last `apply`. */
  async function isApplied({ fitTo: _fitTo, ...spec }: ServiceFilesSpec, { unfitted }: Applied): Promise<boolean> {
    if (unfitted !== undefined) return unfitted === digestOfSettings(spec);
    return (await plan(spec, "keep")).changes.length === 0;
  }

  return {
    preview: async (spec, how) => {
      const { applied, changes, edits, invalid } = await plan(spec, how);
      const followsEdit = changes.length > 0 && spec.fitTo !== undefined && (await isApplied(spec, applied));
      return {
        paths: changes.map(({ path }) => path),
        edits,
        ...(followsEdit && { followsEdit }),
        ...(invalid && { invalid }),
      };
    },

    apply: async (spec, how) => {
      const { applied, next, changes } = await plan(spec, how);
      // Records the old and the new values while the files are written. After a crash in between, both are known as k8sd's.
      if (changes.length > 0) {
        await writeApplied(spec.name, {
          ...applied,
          args: eitherOf(applied.args, next.args),
          env: eitherOf(applied.env, next.env),
          files: eitherOf(applied.files, next.files),
        });
      }
      for (const file of changes) await writeFileAtomic(file);
      if (changes.length > 0 || !isDeepStrictEqual(applied, next)) await writeApplied(spec.name, next);
      await writeNoProxy(spec);
      return changes.length > 0 ? "changed" : "unchanged";
    },

    adopt: async (spec) => {
      await writeNoProxy(spec);
      const recorded = await adoptFormerPaths(spec);
      const applied = { ...recorded, files: withAllForms(recorded.files, spec.files) };
      const complete = (record: Written, values: Settings): Written =>
        Object.fromEntries(
          Object.entries(record).map(([name, known]) => {
            const value = Object.hasOwn(values, name) ? values[name] : undefined;
            return [name, known ?? (value === undefined ? null : [value])];
          }),
        );
      // An earlier version recorded neither values nor other files.
      const isNewer = !Object.values({ ...applied.args, ...applied.env }).includes(null);
      if (isNewer) return isDeepStrictEqual(applied, recorded) ? undefined : writeApplied(spec.name, applied);
      const next: Applied = {
        args: complete(applied.args, spec.args),
        env: complete(applied.env, spec.env),
        files: { ...(await findFiles(spec)), ...applied.files },
      };
      await writeApplied(spec.name, next);
    },

    isOutdated: async ({ name, files, reloads = [], includes = [], credentials = [], restartMarks = [] }) => {
      const started = await readTextIfThere(startedPath(name));
      if (started === undefined) return false;
      const included = await Promise.all(
        includes.map(async (directory) => (await namesIn(directory)).map((file) => join(directory, file))),
      );
      const readOnce = files.map(({ path }) => path).filter((path) => !reloads.includes(path));
      const others = [...readOnce, ...included.flat(), ...credentials, ...restartMarks];
      const [startedAt = 0, ...changedAt] = await Promise.all([startedPath(name), ...others].map(modifiedAt));
      // A time in the future is from before the clock was set back. A restart would not end it, so it must not cause one.
      const now = Date.now();
      if (changedAt.some((time) => time > startedAt && time <= now)) return true;
      // Started before the clock was set back, with certificates that are not valid yet.
      if (credentials.length > 0 && startedAt > now + backdatedMs) return true;
      const texts = await Promise.all(
        [join(paths.args, "snap-env"), envPath(name), argsPath(name)].map(readTextOrEmpty),
      );
      return settingLines(started) !== settingLines(texts.join("\n"));
    },

    save: async (spec) => {
      const all = [argsPath, envPath, appliedPath].map((pathOf) => pathOf(spec.name));
      const files = [...all, ...spec.files.map(({ path }) => path)];
      return Object.fromEntries(
        await Promise.all(files.map(async (path) => [path, (await readEditedText(path)) ?? null] as const)),
      );
    },

    restore: async (saved) => {
      for (const [path, content] of Object.entries(saved)) {
        if (content === null) await removeFile(path);
        else await writeFileAtomic({ path, content, mode: 0o600 });
      }
    },

    remove: async (name) => {
      // Files that an upgrade of k8sd added are in no other record.
      for (const [path, digests] of Object.entries((await readApplied(name)).files)) {
        const text = await readTextIfThere(path);
        if (text !== undefined && isRecorded(path, text, digests ?? [])) await removeFile(path);
      }
      for (const path of [argsPath(name), envPath(name), appliedPath(name), noProxyPath(name), startedPath(name)])
        await removeFile(path);
    },
  };
}

const digestOfSettings = ({ args, env, files }: ServiceFilesSpec): string =>
  digestOf(JSON.stringify([args, env, files]));

/**
 * The text that a file of k8sd shall have. Undefined when it is somebody else's, as is a file that k8sd never wrote: a new version
 * may write to a path where one exists.
 * @param digests of what k8sd wrote there
 */
function updatedText({ path, content }: TextFileSpec, text: string, digests: Written[string] = []): string | undefined {
  if (text === content || text.trim() === "" || digests === null) return content;
  const isSame = hasSameContent(path, text, content);
  if (!isSame && !isRecorded(path, text, digests)) return undefined;
  if (path.endsWith(".conflist")) return updateChain(text, content);
  return isSame ? text : content;
}

/** Earlier versions recorded only the digest of a file's text. */
function withAllForms(record: Written, files: readonly TextFileSpec[]): Written {
  const known = files.filter(({ path, content }) => isDeepStrictEqual(record[path], [digestOf(content)]));
  return { ...record, ...Object.fromEntries(known.map((file) => [file.path, digestsOf(file)])) };
}

const digestsOf = ({ path, content }: TextFileSpec): readonly string[] => formsOfFile(path, content).map(digestOf);

function isRecorded(path: string, text: string, digests: readonly string[]): boolean {
  return digests.includes(digestOf(text)) || digests.includes(digestOf(contentOfFile(path, text)));
}

function writtenOf(settings: Settings): Written {
  return Object.fromEntries(Object.entries(settings).map(([name, value]) => [name, [value]]));
}

/** Milliseconds since the Unix epoch; 0 for a missing file. */
async function modifiedAt(path: string): Promise<number> {
  try {
    return (await stat(path)).mtimeMs;
  } catch (error) {
    if (isMissingFile(error)) return 0;
    throw error;
  }
}

function digestOf(text: string): string {
  return createHash("sha256").update(text).digest("hex");
}

/** The lines with settings, so that a changed comment causes no restart. */
function settingLines(text: string): string {
  const lines = text.split("\n").map((line) => line.trim());
  return lines.filter((line) => line !== "" && !line.startsWith("#")).join("\n");
}

/** Rejects a name that is not safe in a path or a unit name. */
export function checkedServiceName(name: string): string {
  if (/^[a-z][a-z0-9-]{0,62}$/.test(name)) return name;
  throw new AppError(
    "invalid",
    `cannot manage a service named ${JSON.stringify(name)}: names consist of lower-case letters, digits and '-'`,
  );
}
