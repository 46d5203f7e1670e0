import type { Checked, DocumentType, Problem } from "@k8sd/k8sd/core/config/user-files.ts";
import { EncodingError } from "@k8sd/lib/decode-text.ts";
import type { CliDeps } from "../terminal/deps.ts";
import { readText } from "./read-text.ts";

/** Lists all problems of a configuration file, one per line. */
export class ConfigFileError extends Error {
  /** False when the syntax or a key is invalid, so that the values were not checked. */
  readonly parsed: boolean;

  constructor(path: string, { problems, parsed }: Pick<Checked<unknown>, "problems" | "parsed">) {
    const count = problems.length === 1 ? "a problem" : `${problems.length} problems`;
    super(`the file has ${count}:\n${problems.map((problem) => problemLine(path, problem)).join("\n")}`);
    this.parsed = parsed;
  }
}

/** Reads a configuration file, validates it like the daemon and prints warnings. @throws ConfigFileError */
export async function readConfigFile<T>(
  path: string,
  type: DocumentType<T>,
  deps: CliDeps,
): Promise<{ readonly text: string; readonly value: T }> {
  const { text = "", ...checked } = await checkFile(path, (content) => type.check(content), deps);
  for (const warning of checked.warnings) deps.printError(`Warning: ${problemLine(path, warning)}\n`);
  if (checked.value === undefined) throw new ConfigFileError(path, checked);
  return { text, value: checked.value };
}

/** Reports an invalid encoding like other problems of the file. */
export async function checkFile<C extends Checked<unknown>>(
  path: string,
  check: (text: string) => C,
  deps: Pick<CliDeps, "stdin">,
): Promise<(C & { readonly text: string }) | (Checked<never> & { readonly text?: never })> {
  try {
    const text = await readText(path, deps);
    return { ...check(text), text };
  } catch (error) {
    if (!(error instanceof EncodingError)) throw error;
    const { at, reason, remedy } = error;
    return { value: undefined, parsed: false, problems: [{ field: "", message: reason, remedy, at }], warnings: [] };
  }
}

/** `FILE:LINE:COLUMN: KEY: why. What to do.` */
export function problemLine(path: string, { at, field, why, message, remedy }: Problem): string {
  const place = [path === "-" ? "stdin" : path, ...(at === undefined ? [] : [at.line, at.column])].join(":");
  return `${[place, ...(field === "" ? [] : [field]), why ?? message].join(": ")}. ${remedy}`;
}
