import { parseArgs } from "node:util";
import { type Engine, shapes } from "./cluster.ts";
import { type FaultKind, faultKinds } from "./draw.ts";

export interface Options {
  readonly engines: readonly Engine[];
  readonly kinds: readonly FaultKind[];
  /** For each cluster. */
  readonly faults: number;
  readonly skip: number;
  readonly seed: number;
  readonly help: boolean;
}

export const usage = `Usage: pnpm test:chaos [OPTION…]

  --cluster NAME  sqlite (one node) or etcd (three control planes, two workers); default: both
  --faults N      faults for each cluster (default: 50)
  --kind KIND     only this kind, can be repeated: ${faultKinds.join(", ")}
  --seed N        the same seed draws the same faults (default: 1)
  --skip N        leave out the first N faults, to repeat a later one`;

export function parseOptions(args: readonly string[]): Options {
  const { values } = parseArgs({
    args: [...args],
    options: {
      cluster: { type: "string", multiple: true },
      kind: { type: "string", multiple: true },
      faults: { type: "string", default: "50" },
      seed: { type: "string", default: "1" },
      skip: { type: "string", default: "0" },
      help: { type: "boolean", default: false },
    },
  });
  return {
    engines: choose("--cluster", values.cluster, Object.keys(shapes) as Engine[]),
    kinds: choose("--kind", values.kind, faultKinds),
    faults: whole("--faults", values.faults),
    skip: whole("--skip", values.skip),
    seed: whole("--seed", values.seed),
    help: values.help,
  };
}

function choose<T extends string>(flag: string, given: readonly string[] | undefined, all: readonly T[]): readonly T[] {
  const unknown = given?.find((name) => !all.includes(name as T));
  if (unknown !== undefined) throw new Error(`cannot use ${flag} ${unknown}: it must be one of ${all.join(", ")}`);
  return all.filter((name) => given?.includes(name) ?? true);
}

function whole(flag: string, text: string): number {
  if (!/^\d{1,9}$/.test(text)) throw new Error(`cannot use ${flag} ${text}: it must be a whole number`);
  return Number(text);
}
