import { accessSync, constants } from "node:fs";
import { join } from "node:path";
import { CliError } from "./cli-error.ts";
import type { CliDeps } from "./deps.ts";

/** Replaces the process with another program of the same installation. */
export function execProgram(
  deps: CliDeps,
  name: string,
  args: readonly string[],
  env: Readonly<Record<string, string>> = {},
): void {
  const file = join(binOf(deps), name);
  if (!isExecutable(file)) {
    const remedy = "Check the installation of k8s, or set SNAP to its directory.";
    throw new CliError(`Error: cannot run ${file}: not found or not executable. ${remedy}\n`);
  }
  deps.exec(file, [file, ...args], { ...deps.env, ...env });
}

/** Looks in this installation first, then on the machine. */
export function findProgram(deps: CliDeps, name: string): string | undefined {
  // sudo removes the directory of snaps from PATH on some systems.
  const machine = (deps.env.PATH ?? "").split(":").filter((directory) => directory.startsWith("/"));
  return [binOf(deps), ...machine, "/usr/local/bin", "/snap/bin"]
    .map((directory) => join(directory, name))
    .find(isExecutable);
}

/** The directory of this installation. */
export const snapOf = ({ env }: CliDeps): string => env.SNAP || "/snap/k8s/current";

const binOf = (deps: CliDeps): string => join(snapOf(deps), "bin");

function isExecutable(file: string): boolean {
  try {
    accessSync(file, constants.X_OK);
    return true;
  } catch {
    return false;
  }
}
