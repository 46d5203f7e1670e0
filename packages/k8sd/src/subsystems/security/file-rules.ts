import type { Stats } from "node:fs";
import { readdir, stat } from "node:fs/promises";
import { join } from "node:path";
import type { Evaluate, Outcome, Subject } from "./check.ts";
import { quoted } from "./fix-commands.ts";
import { flagOf } from "./read-settings.ts";

/** Names the files of a check. */
export type Files = (subject: Subject) => readonly string[] | Promise<readonly string[]>;

/** Takes the place of a static Pod's manifest. */
export const argumentFile: Files = ({ spec, name }) => [join(spec.paths.args, name)];

export function fileOf(flag: string): Files {
  return ({ settings }) => [flagOf(settings, flag) ?? []].flat();
}

/** Everything below a directory whose name has this ending. */
export async function below(directory: string, ending = ""): Promise<readonly string[]> {
  const names = await readdir(directory, { recursive: true }).catch(() => []);
  return names.flatMap((name) => (name.endsWith(ending) ? join(directory, name) : [])).sort();
}

/** Passes when no file has a permission beyond the mode. */
export function modeAtMost(mode: number, files: Files): Evaluate {
  const octal = (bits: number): string => (bits & 0o777).toString(8).padStart(3, "0");
  return async (subject) =>
    examine(await files(subject), `chmod ${octal(mode)}`, (file) => ({
      holds: (file.mode & 0o777 & ~mode) === 0,
      fact: `has the mode ${octal(file.mode)}`,
    }));
}

export function ownedByRoot(files: Files): Evaluate {
  return async (subject) =>
    examine(await files(subject), "chown root:root", ({ uid, gid }) => ({
      holds: uid === 0 && gid === 0,
      fact: `belongs to ${uid || "root"}:${gid || "root"}`,
    }));
}

async function examine(
  paths: readonly string[],
  command: string,
  judge: (file: Stats) => { readonly holds: boolean; readonly fact: string },
): Promise<Outcome> {
  const stats = await Promise.all(paths.map((path) => stat(path).catch(() => undefined)));
  const found = paths.flatMap((path, index) => (stats[index] === undefined ? [] : { path, ...judge(stats[index]) }));
  if (found.length === 0) return { status: "skipped", detail: "this node has no such file" };
  const describe = (some: typeof found): string => some.map(({ path, fact }) => `${path} ${fact}`).join(", ");
  const broken = found.filter(({ holds }) => !holds);
  if (broken.length === 0)
    return { status: "pass", detail: found.length > 2 ? `${found.length} files` : describe(found) };
  const fix = `sudo ${command} ${broken.map(({ path }) => quoted(path)).join(" ")}`;
  return { status: "fail", detail: describe(broken), fix: [fix] };
}
