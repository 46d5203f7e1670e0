import { AppError } from "@k8sd/lib/app-error.ts";
import { byBytes } from "./args-file.ts";
import type { SettingsUpdate } from "./manual-edits.ts";

/** The variable of a line; undefined for blank lines, comments and invalid lines. */
function variableOf(line: string): { readonly key: string; readonly value: string } | undefined {
  const key = /^\s*(?:export\s+)?([A-Za-z_][A-Za-z0-9_]*)=/.exec(line)?.[1];
  if (key === undefined) return undefined;
  // `snap/bin/run-service` ignores spaces at the end of a line too.
  const value = line.slice(line.indexOf("=") + 1).trimEnd();
  return { key, value: /^(["'])(.*)\1$/.exec(value)?.[2] ?? value };
}

/** Values by variable; the last line of a variable wins. */
export function parseEnv(text: string): ReadonlyMap<string, string> {
  const variables = text.split("\n").flatMap((line) => variableOf(line) ?? []);
  return new Map(variables.map(({ key, value }) => [key, value]));
}

/** Environment files: `KEY=VALUE` lines, the last one of a key wins. Lines that an update does not name stay. */
export function updateEnv(text: string, update: SettingsUpdate): { text: string; changed: boolean } {
  const kept: string[] = [];
  const seen = new Map<string, string>();
  let changed = false;
  for (const line of text.split("\n")) {
    const variable = variableOf(line);
    if (variable === undefined) {
      if (line.trim() !== "") kept.push(line);
    } else if (Object.hasOwn(update.set, variable.key)) seen.set(variable.key, variable.value);
    else if (update.remove.includes(variable.key)) changed = true;
    else kept.push(line);
  }
  const ours = Object.entries(update.set).sort(([a], [b]) => byBytes(a, b));
  for (const [key, value] of ours) if (seen.get(key) !== value) changed = true;
  const lines = [...kept, ...ours.map(([key, value]) => `${key}=${value}`)];
  return { text: lines.length === 0 ? "" : `${lines.join("\n")}\n`, changed };
}

export function validateEnv(service: string, env: Readonly<Record<string, string>>): void {
  for (const [key, value] of Object.entries(env)) {
    if (/^[A-Za-z_][A-Za-z0-9_]*$/.test(key) && !/[\n\r\0]/.test(value)) continue;
    throw new AppError(
      "invalid",
      `cannot set the environment variable ${JSON.stringify(key)} of ${service}: its name or value is not valid`,
      {
        field: key,
        remedy: "Use letters, digits and '_' in the name and no line break in the value.",
      },
    );
  }
}
