import { mkdir, rm, writeFile } from "node:fs/promises";
import { join } from "node:path";
import type { BoundaryMoment } from "@k8sd/k8sd/core/operations/fault-points.ts";
import { exists } from "@k8sd/lib/read-file.ts";
import type { Host } from "../hosts/types.ts";

/** The directory on the test host in which k8sd looks for fault points. */
export const faultDirectory = "/var/tmp/fault-points";
export const faultEnvironment = { K8SD_FAULT_POINTS: faultDirectory };

/** Holds k8sd's operations, or makes them fail, at boundaries between steps. It uses files on the test host's disk. */
export interface FaultPoints {
  /** Stops the operation at this point until `release` or `clear`. */
  hold(step: number, moment: BoundaryMoment): Promise<void>;
  /** Makes the step fail at this point. */
  fail(step: number, moment: BoundaryMoment): Promise<void>;
  /** Waits until the operation is held at this point. */
  reached(step: number, moment: BoundaryMoment): Promise<void>;
  /** Continues an operation held at this point. Other points stay. */
  release(step: number, moment: BoundaryMoment): Promise<void>;
  clear(): Promise<void>;
}

const reachMs = 120_000;

export function createFaultPoints(host: Host): FaultPoints {
  const directory = join(host.root, faultDirectory);
  const put = async (name: string): Promise<void> => {
    await mkdir(directory, { recursive: true });
    await writeFile(join(directory, name), "");
  };
  return {
    hold: (step, moment) => put(`hold-${step}-${moment}`),
    fail: (step, moment) => put(`fail-${step}-${moment}`),
    reached: async (step, moment) => {
      const deadline = Date.now() + reachMs;
      for (;;) {
        if (await exists(join(directory, `held-${step}-${moment}`))) return;
        if (Date.now() > deadline) {
          const log = await host.journal("k8sd");
          throw new Error(`operation did not reach ${step}-${moment} within ${reachMs / 1000} s\n${log}`);
        }
        await new Promise((resolve) => setTimeout(resolve, 10));
      }
    },
    release: (step, moment) => rm(join(directory, `hold-${step}-${moment}`), { force: true }),
    clear: () => rm(directory, { recursive: true, force: true }),
  };
}
