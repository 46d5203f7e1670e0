import type { Checked, DocumentKind, Problem } from "@k8sd/k8sd/core/config/user-files.ts";
import { problemLine } from "../input/config-file.ts";
import type { Output } from "./output.ts";

/** Completes "a valid configuration for …". */
const purposes: Readonly<Record<DocumentKind, string>> = {
  bootstrap: "a bootstrap",
  "control-plane": "a control plane that joins",
  worker: "a worker that joins",
  cluster: "a cluster",
  datastore: "an external datastore",
};

interface ConfigCheck extends Pick<Checked<unknown>, "problems" | "warnings"> {
  /** Absent for a file with an invalid encoding. */
  readonly kinds?: readonly DocumentKind[];
}

export function configCheckOutput(path: string, { kinds = [], problems, warnings }: ConfigCheck): Output {
  const value = () => ({
    valid: problems.length === 0,
    kinds,
    problems: problems.map(fields),
    warnings: warnings.map(fields),
  });
  return {
    plain: () => {
      const purpose = kinds.map((kind) => purposes[kind]).join(", or for ");
      const count = problems.length === 1 ? "1 problem" : `${problems.length} problems`;
      const name = path === "-" ? "stdin" : path;
      return [
        ...warnings.map((warning) => `Warning: ${problemLine(path, warning)}`),
        ...problems.map((problem) => problemLine(path, problem)),
        problems.length === 0
          ? `${name} is a valid configuration for ${purpose}.`
          : `${name} has ${count}${purpose === "" ? "" : ` as a configuration for ${purpose}`}.`,
      ].join("\n");
    },
    json: value,
    yaml: value,
  };
}

function fields({ at, field, message, remedy }: Problem) {
  return { line: at?.line, column: at?.column, key: field === "" ? undefined : field, message, remedy };
}
