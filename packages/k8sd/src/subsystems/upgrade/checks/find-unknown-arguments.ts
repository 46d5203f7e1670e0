import { join } from "node:path";
import { AppError } from "@k8sd/lib/app-error.ts";
import { readEditedText } from "@k8sd/lib/read-file.ts";
import type { Host } from "../../../core/host/host.ts";
import { parseArgs } from "../../../core/host/services/args-file.ts";
import type { LocalNode } from "../../../core/node/record.ts";
import { runningComponents } from "../../../core/node/service-changes.ts";
import type { Obstacle } from "./compare-versions.ts";

/** These programs read all of their arguments before they print their version. */
const checkable: ReadonlySet<string> = new Set([
  "kube-apiserver",
  "kube-controller-manager",
  "kube-scheduler",
  "kubelet",
  "kube-proxy",
  "etcd",
  "containerd",
]);

const queryMs = 15_000;
const refusal =
  /(?:unknown (?:shorthand )?flag|unrecognized feature gate|flag provided but not defined)[^"\n]*|invalid (?:argument|value|boolean value) .*/;
const gates = "--feature-gates=";
/** These two look at feature gates only when they run. kube-apiserver knows the same ones. */
const lateGates: ReadonlySet<string> = new Set(["kubelet", "kube-proxy"]);

type Check = (
  node: LocalNode,
  release: { readonly folder: string },
  signal: AbortSignal,
) => Promise<readonly Obstacle[]>;

/**
 * Starts the programs of another release with the arguments that people have set on this node, which k8sd keeps after the upgrade.
 * Returns a problem for each program that refuses them.
 */
export function createArgumentCheck({ run }: Pick<Host, "run">): Check {
  /** Results by command line. Nodes report every few seconds. */
  const known = new Map<string, string | undefined>();

  /** @returns the program's error, if any */
  async function tryArguments(argv: readonly string[], signal: AbortSignal): Promise<string | undefined> {
    const id = JSON.stringify(argv);
    if (known.has(id)) return known.get(id);
    const { exitCode, stdout, stderr } = await run(argv, { signal, timeoutMs: queryMs, okExitCodes: [1, 2] });
    const problem = exitCode === 0 ? undefined : refusal.exec(stderr || stdout)?.[0];
    if (exitCode !== 0 && problem === undefined) {
      // It may be over at the next report, for example on a busy disk.
      throw new AppError("internal", `cannot check the arguments of ${argv[0]}: it ended with exit code ${exitCode}`);
    }
    known.set(id, problem);
    return problem;
  }

  return async (node, { folder }, signal) => {
    const found = await Promise.all(
      runningComponents(node).map(async ({ name, render }): Promise<readonly Obstacle[]> => {
        if (!checkable.has(name)) return [];
        const ours = render({ ...node.spec, extraArgs: {} }).service.args;
        const path = join(node.spec.paths.args, name);
        const theirs = [...parseArgs((await readEditedText(path)) ?? "")].flatMap(([flag, value]) => {
          if (ours[flag] === value) return [];
          return [value === undefined ? flag : `${flag}=${value}`];
        });
        if (theirs.length === 0) return [];
        const program = (other: string): string => join(folder, "bin", other);
        const late = lateGates.has(name) ? theirs.filter((argument) => argument.startsWith(gates)) : [];
        const problem =
          (await tryArguments([program(name), ...theirs, "--version"], signal)) ??
          (late.length === 0
            ? undefined
            : await tryArguments([program("kube-apiserver"), ...late, "--version"], signal));
        if (problem === undefined) return [];
        const remedy = `Remove it from the extra arguments of ${name}, or from the file ${path}.`;
        return [{ reason: `the new ${name} refuses an argument: ${problem}`, remedy }];
      }),
    );
    return found.flat();
  };
}
