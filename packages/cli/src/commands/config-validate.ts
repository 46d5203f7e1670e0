import type { DocumentKind } from "@k8sd/k8sd/core/config/user-files.ts";
import type { Command } from "commander";
import { parseOutputFormat, render } from "../format/output.ts";
import { CliError, failed } from "../terminal/cli-error.ts";
import type { CliDeps } from "../terminal/deps.ts";
import { outputFlag, subcommand } from "../terminal/usage.ts";

interface Options {
  readonly kind?: string;
  readonly outputFormat?: string;
}

/** The token decides whether a joining node is a control plane or a worker. */
const kindsByName: Readonly<Record<string, readonly DocumentKind[]>> = {
  bootstrap: ["bootstrap"],
  join: ["control-plane", "worker"],
  "control-plane": ["control-plane"],
  worker: ["worker"],
  cluster: ["cluster"],
  datastore: ["datastore"],
};
const defaultKinds: readonly DocumentKind[] = ["bootstrap", "control-plane", "worker", "cluster"];

export function validateCommand(deps: CliDeps): Command {
  const command = subcommand("validate", "Check a configuration file and show all problems", deps)
    .argument("<file>", "the YAML file, - for stdin")
    .option(
      "--kind <kind>",
      "what the file is for: bootstrap, join (or more strictly control-plane or worker), cluster, or datastore for 'k8s datastore migrate' (default: depends on its keys)",
    );
  outputFlag(command);
  return command.action(async (file: string, { kind, outputFormat = "plain" }: Options) => {
    const format = parseOutputFormat(outputFormat);
    const kinds = kind === undefined ? defaultKinds : kindsNamed(kind);
    const [{ checkAsAny }, { checkFile }, { configCheckOutput }] = await Promise.all([
      import("@k8sd/k8sd/core/config/user-files.ts"),
      import("../input/config-file.ts"),
      import("../format/config-check.ts"),
    ]);
    const checked = await checkFile(file, (text) => checkAsAny(kinds, text), deps).catch((error: unknown) => {
      throw failed(`Failed to read ${JSON.stringify(file)}.`, error);
    });
    deps.print(await render(configCheckOutput(file, checked), format));
    // The output already lists the problems.
    if (checked.problems.length > 0) throw new CliError("");
  });
}

function kindsNamed(name: string): readonly DocumentKind[] {
  const kinds = Object.hasOwn(kindsByName, name) ? kindsByName[name] : undefined;
  if (kinds !== undefined) return kinds;
  const known = Object.keys(kindsByName).join(", ");
  throw new CliError(`Error: Unknown --kind ${JSON.stringify(name)}. It must be one of ${known}.\n`);
}
