import { AppError } from "@k8sd/lib/app-error.ts";
import { slowSuffix, type TierName } from "../tiers.ts";
import type { FileRecord } from "./records.ts";

export interface TestFile {
  /** Relative to the repository. */
  readonly path: string;
  readonly tier: TierName;
}

export interface Shard {
  /** Starts at 1. */
  readonly index: number;
  readonly count: number;
}

export interface Plan {
  /** Files that have passed in this state of the source tree. */
  readonly done: readonly TestFile[];
  /** In the order in which they start. */
  readonly parallel: readonly TestFile[];
  /** Run after the others, one at a time. */
  readonly alone: readonly TestFile[];
}

/** The first pattern that matches a path captures its subsystem. */
const subsystemPatterns = [
  /^test\/(?:scenarios|faults)\/([^/]+)\//,
  /^packages\/k8sd\/test\/[^/]+\/(?:subsystems\/|core\/)?([^/]+)\//,
  /^(?:packages|test)\/([^/]+)\//,
  /^([^/]+)\//,
];

export function subsystemOf(path: string): string {
  return subsystemPatterns.map((pattern) => pattern.exec(path)?.[1]).find((name) => name !== undefined) ?? path;
}

/** True when `npm test` leaves out the file, or, for faults, may leave out some of its cases. */
function isBeyondGate({ path, tier }: TestFile): boolean {
  return path.endsWith(slowSuffix) || tier === "faults" || tier === "machine";
}

/**
 * Returns the files of a run, sorted by path. A shard depends only on the paths, so all machines agree on it.
 * @param subsystems empty for all
 */
export function selectFiles(
  all: readonly TestFile[],
  subsystems: readonly string[],
  shard: Shard,
): readonly TestFile[] {
  const files = all.filter(isBeyondGate).toSorted((a, b) => (a.path < b.path ? -1 : 1));
  const known = [...new Set(files.map(({ path }) => subsystemOf(path)))].toSorted();
  const unknown = subsystems.find((name) => !known.includes(name));
  if (unknown !== undefined) {
    throw new AppError(
      "invalid",
      `cannot test ${unknown}: no subsystem of this name has slow tests. Choose from ${known.join(", ")}.`,
    );
  }
  return files
    .filter(({ path }) => subsystems.length === 0 || subsystems.includes(subsystemOf(path)))
    .filter((_, position) => position % shard.count === shard.index - 1);
}

/** @param records by path @param state of the source tree; undefined when it is unknown */
export function planRun(
  files: readonly TestFile[],
  records: ReadonlyMap<string, FileRecord>,
  state: string | undefined,
): Plan {
  const isDone = ({ path }: TestFile): boolean => state !== undefined && records.get(path)?.passedIn === state;
  // A file without a duration may be the longest.
  const seconds = ({ path }: TestFile): number => records.get(path)?.seconds ?? Number.MAX_SAFE_INTEGER;
  const open = files.filter((file) => !isDone(file)).toSorted((a, b) => seconds(b) - seconds(a));
  return {
    done: files.filter(isDone),
    parallel: open.filter(({ tier }) => tier !== "machine"),
    // A machine has its own kernel, which is too much load beside other tests.
    alone: open.filter(({ tier }) => tier === "machine"),
  };
}
