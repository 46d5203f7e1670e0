import type { ExtraArguments } from "../components/arguments.ts";
import { argumentProblem, argumentRemedy } from "../host/services/args-file.ts";
import { type Problem, problem } from "./problems.ts";
import { type ClusterConfig, type NodeService, nodeServices } from "./types.ts";

type Annotated = Pick<ClusterConfig, "annotations">;

/** `k8sd/v1alpha/args/kubelet: --v=4 --max-pods=200` applies to every kubelet of the cluster. */
export const argumentsPrefix = "k8sd/v1alpha/args/";

/** Values with spaces are quoted, as in the argument files. */
const argument = /(--[^\s="]+)(?:=(?:"([^"\n]*)"|([^\s"]*)))?(?=\s|$)\s*/gy;

export const syntaxRemedy =
  'Write --name=value, separated by spaces or lines, and --name="a b" for a value with spaces.';

/**
 * Arguments of each component on all nodes. They override the defaults, and a node's own arguments override them. Null
 * deletes a default. Invalid annotations are ignored, because validation rejects them.
 */
export function clusterArguments(config: Annotated): Readonly<Partial<Record<NodeService, ExtraArguments>>> {
  return Object.fromEntries(
    annotated(config).flatMap(({ component, text }) => (isService(component) ? [[component, parse(text) ?? {}]] : [])),
  );
}

export function argumentProblems(config: Annotated): readonly Problem[] {
  return annotated(config).flatMap(({ component, text }) => {
    const key = `${argumentsPrefix}${component}`;
    const bad = (reason: string, remedy: string) =>
      problem("annotations", `invalid annotation ${key}: ${reason}`, remedy, key);
    if (!isService(component))
      return [bad("there is no such component", `The components are ${nodeServices.join(", ")}.`)];
    const args = parse(text);
    if (args === undefined) {
      return [bad(`${JSON.stringify(text)} is not a list of arguments`, syntaxRemedy)];
    }
    return Object.entries(args).flatMap(([name, value]) => {
      const reason = argumentProblem(name, value);
      return reason === undefined ? [] : [bad(`${JSON.stringify(name)}: ${reason}`, argumentRemedy)];
    });
  });
}

export function isService(name: string): name is NodeService {
  return nodeServices.some((service) => service === name);
}

export function annotated({
  annotations = {},
}: Annotated): readonly { readonly component: string; readonly text: string }[] {
  return Object.entries(annotations).flatMap(([key, text]) =>
    key.startsWith(argumentsPrefix) ? [{ component: key.slice(argumentsPrefix.length), text }] : [],
  );
}

export interface WrittenArgument {
  readonly name: string;
  /** Null deletes a default. */
  readonly value: string | null;
  /** As the user wrote it, with its quotes. */
  readonly text: string;
}

/**
 * `--name` alone is `--name=true`; `--name=-` and `--name=null` delete a default.
 * @returns undefined when the text is not a list of arguments
 */
export function splitArguments(text: string): readonly WrittenArgument[] | undefined {
  const trimmed = text.trim();
  const found = [...trimmed.matchAll(argument)];
  if (found.map(([whole]) => whole).join("") !== trimmed) return undefined;
  return found.map(([whole, name = "", quoted, plain = "true"]) => ({
    name,
    value: quoted ?? (plain === "-" || plain === "null" ? null : plain),
    text: whole.trim(),
  }));
}

function parse(text: string): ExtraArguments | undefined {
  const found = splitArguments(text);
  return found && Object.fromEntries(found.map(({ name, value }) => [name, value]));
}
