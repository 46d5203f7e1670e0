import { glob, readFile } from "node:fs/promises";
import { join } from "node:path";
import { AppError } from "@k8sd/lib/app-error.ts";
import { obtainPackages } from "../../packaging/upstream/obtain-packages.ts";
import { runCommand } from "../../packaging/upstream/run-command.ts";
import { obtainTool } from "./obtain-tool.ts";

const probe = `import importlib.util, json, sys
print(json.dumps({"executable": sys.executable, "minor": sys.version_info.minor, "hasPip": bool(importlib.util.find_spec("ensurepip"))}))`;

/**
 * Returns the `bin` directory of a venv with the packages in requirements/NAME.txt. The cache moves the venv, which breaks the
 * shebangs of its scripts, so run those with its `python`.
 */
export async function pythonTools(name: "charm" | "lint" | "schemathesis"): Promise<string> {
  const printed = await runCommand({
    program: "python3",
    args: ["-c", probe],
    signal: new AbortController().signal,
    deadlineMs: 120_000,
  });
  const { executable, minor, hasPip }: { executable: string; minor: number; hasPip: boolean } = JSON.parse(printed);
  if (minor < 11) {
    throw new AppError(
      "unavailable",
      `cannot install Python packages: python3 is 3.${minor}. Put 3.11 or newer first in PATH.`,
    );
  }
  const requirements = join(import.meta.dirname, "requirements", `${name}.txt`);
  const inputs = [executable, minor, await readFile(requirements, "utf8")];
  const venv = await obtainTool(`python-${name}`, inputs, async (directory, run) => {
    await run(executable, ["-m", "venv", ...(hasPip ? [] : ["--without-pip"]), directory]);
    const pip = hasPip ? ["-m", "pip"] : [await pipFromDebian()];
    const install = [
      "install",
      "--quiet",
      "--no-deps",
      "--no-compile",
      "--disable-pip-version-check",
      "-r",
      requirements,
    ];
    await run(join(directory, "bin/python"), [...pip, ...install]);
  });
  return join(venv, "bin");
}

/** On Debian and Ubuntu, a venv has no pip unless python3-venv is installed. */
async function pipFromDebian(): Promise<string> {
  const wish = { suites: ["trixie", "bookworm"], packages: ["python3-pip-whl"], minimum: "23" };
  const root = await obtainPackages(
    "pip",
    wish,
    async ({ debian, directory }) => (await debian.unpack(wish, directory)).version,
  );
  for await (const wheel of glob("usr/share/python-wheels/pip-*.whl", { cwd: root })) return join(root, wheel, "pip");
  throw new AppError("not-found", `cannot find pip in ${root}. Install python3-venv.`);
}
