import type { Result } from "../result.ts";
import { subsystemOf, type TestFile } from "./plan.ts";

/** A file that has run to its end, now or earlier. */
export interface Finished {
  readonly result: Result;
  readonly seconds: number;
}

const verdicts = ["passed", "failed", "skipped", "not run"] as const;

/** A file counts as skipped when any of its tests was skipped and none failed. */
export function verdictOf(finished: Finished | undefined): (typeof verdicts)[number] {
  if (finished === undefined) return "not run";
  if (finished.result.failures.length > 0) return "failed";
  return finished.result.skipped > 0 ? "skipped" : "passed";
}

/** Counts files by subsystem. The minutes are the sum over the files, so parallel files take less in all. */
export function subsystemTable(files: readonly TestFile[], finished: ReadonlyMap<string, Finished>): string {
  const row = (name: string, group: readonly TestFile[]): readonly string[] => {
    const runs = group.map(({ path }) => finished.get(path));
    const counts = verdicts.map((verdict) => runs.filter((run) => verdictOf(run) === verdict).length);
    const seconds = runs.reduce((sum, run) => sum + (run?.seconds ?? 0), 0);
    return [name, ...[group.length, ...counts].map(String), (seconds / 60).toFixed(1)];
  };
  const groups = [...Map.groupBy(files, ({ path }) => subsystemOf(path))].toSorted(([a], [b]) => (a < b ? -1 : 1));
  const rows = [
    ["subsystem", "files", ...verdicts, "minutes"],
    ...groups.map(([name, group]) => row(name, group)),
    row("total", files),
  ];
  const width = Math.max(...rows.map(([name = ""]) => name.length));
  return rows
    .map(([name = "", ...cells]) => name.padEnd(width) + cells.map((cell) => cell.padStart(9)).join(""))
    .join("\n");
}
