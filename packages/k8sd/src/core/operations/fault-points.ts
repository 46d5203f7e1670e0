import { join } from "node:path";
import { setTimeout as sleep } from "node:timers/promises";
import { exists } from "@k8sd/lib/read-file.ts";
import { writeFileAtomic } from "@k8sd/lib/write-file.ts";

export type BoundaryMoment = "before-run" | "in-run" | "after-run" | "before-undo" | "in-undo" | "after-undo";

/** Called before, in and after each step. A thrown error fails the step. */
export type BoundaryHook = (operation: string, step: number, moment: BoundaryMoment) => Promise<void>;

/**
 * Fault points for tests, controlled by files in a directory: `hold-<step>-<moment>` stops the operation there until
 * the file is removed (`held-<step>-<moment>` appears meanwhile), and `fail-<step>-<moment>` makes the step fail.
 */
export function createFaultPoints(directory: string): BoundaryHook {
  const isThere = (name: string): Promise<boolean> => exists(join(directory, name));
  return async (_operation, step, moment) => {
    const point = `${step}-${moment}`;
    if (await isThere(`fail-${point}`)) throw new Error(`fault injected at ${point}`);
    if (!(await isThere(`hold-${point}`))) return;
    await writeFileAtomic({ path: join(directory, `held-${point}`), content: "", mode: 0o600 });
    while (await isThere(`hold-${point}`)) await sleep(20);
  };
}
