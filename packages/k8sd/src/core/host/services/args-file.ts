import { AppError } from "@k8sd/lib/app-error.ts";
import type { SettingsUpdate } from "./manual-edits.ts";

/**
 * Argument files: one `--flag="value"` per line, sorted, trailing newline. Lines that an update does not name stay as they
 * are. People also write lines as a shell reads them: quotes around a value, several unquoted arguments on a line, a
 * backslash at its end. `snap/bin/run-service` reads the same format; the two must agree.
 */

/** The kernel takes 128 KiB per argument, with the NUL at its end. */
const maxLineBytes = 128 * 1024 - 1;

/** The flag of a line: up to the first space or `=`. Undefined for blank lines and comments. */
export function parseArgLine(line: string): { key: string; value: string | undefined } | undefined {
  const text = line.trim();
  if (text === "" || text.startsWith("#")) return undefined;
  const end = text.search(/[ =]/);
  if (end === -1) return { key: text, value: undefined };
  const value = text.slice(end + 1).trim();
  return { key: text.slice(0, end), value: /^'(.*)'$/.exec(value)?.[1] ?? value.replace(/^"+|"+$/g, "") };
}

/** The lines of a file with one argument on each. */
function splitLines(text: string): readonly string[] {
  return text.split("\n").flatMap(separateArgs);
}

function separateArgs(line: string): readonly string[] {
  if (line.trim().startsWith("#")) return [line];
  const comment = commentAt(line);
  // Its place is above the argument, as for other comments.
  if (comment !== undefined) return [line.slice(comment), ...separateArgs(line.slice(0, comment))];
  const text = line.trimEnd().replace(/\s+\\$/, "");
  const [, first, others] = /^([^"']*?\S)\s+(--[A-Za-z].*)$/.exec(text) ?? [];
  return first === undefined || others === undefined ? [text] : [first, ...separateArgs(others)];
}

/** Where a comment begins behind an argument; undefined without one, and for a `#` in a quoted value. */
function commentAt(line: string): number | undefined {
  const space = line.search(/\s#/);
  const before = line.slice(0, space).trimEnd();
  return space !== -1 && (!/["']/.test(before) || /["'].*["']$/.test(before)) ? space + 1 : undefined;
}

/** Values by flag; undefined for a flag without a value. The last line of a flag wins, as in the programs themselves. */
export function parseArgs(text: string): ReadonlyMap<string, string | undefined> {
  return new Map(listArgs(text).map(({ key, value }) => [key, value]));
}

/** All arguments in their order, also those of a flag with several lines. */
export function listArgs(text: string): readonly { readonly key: string; readonly value: string | undefined }[] {
  return splitLines(text).flatMap((line) => parseArgLine(line) ?? []);
}

/** The flags that have several lines. */
export function repeatedArgs(text: string): readonly string[] {
  const keys = listArgs(text).map(({ key }) => key);
  return keys.filter((key, index) => keys.indexOf(key) < index);
}

/** `changed` is true when the program's arguments differ; another order of the lines alone does not count. */
export function updateArgs(text: string, update: SettingsUpdate): { text: string; changed: boolean } {
  const missing = new Map(Object.entries(update.set));
  const remove = new Set(update.remove);
  const settings: { readonly key: string; readonly lines: readonly string[] }[] = [];
  // Comments belong to the argument below them and stay above it.
  let comments: string[] = [];
  let changed = false;
  const keep = (key: string, line: string): void => {
    settings.push({ key: `${key}=`, lines: [...comments, line] });
    comments = [];
  };
  for (const line of splitLines(text)) {
    const parsed = parseArgLine(line);
    if (parsed === undefined) {
      if (line.trim() !== "") comments.push(line);
      continue;
    }
    const wanted = update.set[parsed.key];
    if (wanted !== undefined) {
      // A second line of the flag is dropped, or it would win over the first.
      if (!missing.delete(parsed.key)) changed = true;
      else {
        keep(parsed.key, formatArg(parsed.key, wanted));
        if (parsed.value !== wanted) changed = true;
      }
    } else if (remove.has(parsed.key)) changed = true;
    else keep(parsed.key, line);
  }
  const last = comments;
  comments = [];
  for (const [key, value] of missing) {
    keep(key, formatArg(key, value));
    changed = true;
  }
  // The lines of one flag keep their order, because it matters to programs.
  const lines = [...settings.sort((one, other) => byBytes(one.key, other.key)).flatMap((each) => each.lines), ...last];
  return { text: lines.length === 0 ? "" : `${lines.join("\n")}\n`, changed };
}

export function formatArg(key: string, value: string): string {
  return `${key}="${value}"`;
}

/** Throws for an argument that the file format cannot pass on unchanged. */
export function validateArgs(service: string, args: Readonly<Record<string, string>>): void {
  for (const [flag, value] of Object.entries(args)) {
    const reason = argumentProblem(flag, value);
    if (reason === undefined) continue;
    throw new AppError("invalid", `cannot set ${JSON.stringify(flag)} of ${service}: ${reason}`, {
      field: flag,
      remedy: argumentRemedy,
    });
  }
}

export const argumentRemedy = "Give the flag as --name with a value on one line, without quotes around it.";

/** Why an argument cannot be set; undefined when it can. A value of null removes the flag. */
export function argumentProblem(flag: string, value: string | null): string | undefined {
  const reason = flagProblem(flag) ?? (value === null ? undefined : valueProblem(value));
  if (reason !== undefined || value === null) return reason;
  return Buffer.byteLength(formatArg(flag, value)) > maxLineBytes ? "it is longer than 128 KiB" : undefined;
}

function flagProblem(flag: string): string | undefined {
  if (!flag.startsWith("--")) return "its name does not start with --";
  if (!/^--[A-Za-z0-9][A-Za-z0-9._-]*$/.test(flag))
    return "its name may contain only letters, digits, '.', '_' and '-'";
  return undefined;
}

function valueProblem(value: string): string | undefined {
  if (/[\n\r\0]/.test(value)) return "its value contains a line break or a NUL character";
  if (value.startsWith('"') || value.endsWith('"'))
    return "its value starts or ends with a double quote, which the file format drops";
  return undefined;
}

export function byBytes(a: string, b: string): number {
  return Buffer.compare(Buffer.from(a), Buffer.from(b));
}
