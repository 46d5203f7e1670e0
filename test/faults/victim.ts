import type { BoundaryMoment } from "@k8sd/k8sd/core/operations/fault-points.ts";
import type { Host } from "../hosts/types.ts";
import { waitForDaemon } from "../node.ts";
import type { FaultPoints } from "./points.ts";

/** False in `npm test`, which runs only the most important cases and kills only k8sd. */
export const everything = process.env.K8SD_FAULTS !== "main";

export type Victim = "k8sd" | "the power";
export const victims: readonly Victim[] = everything ? ["k8sd", "the power"] : ["k8sd"];

/** Kills the main process of a systemd unit, which systemd then restarts. */
export async function kill(host: Host, unit: string): Promise<void> {
  const { stdout } = await host.run("systemctl", "show", "--property=MainPID", "--value", unit);
  // The process may have ended meanwhile.
  if (stdout.trim() !== "0") await host.tryRun(["kill", "-9", stdout.trim()]);
}

/** Kills k8sd or the whole host, and starts it again. */
export async function hit(host: Host, victim: Victim): Promise<void> {
  if (victim === "k8sd") return kill(host, "k8sd");
  await host.cutPower();
  await host.boot();
}

export interface Interruption<T> {
  readonly host: Host;
  readonly points: FaultPoints;
  readonly step: number;
  readonly moment?: BoundaryMoment;
  /** The command that starts the operation. */
  readonly run: () => Promise<T>;
  readonly fault: () => Promise<unknown>;
}

/**
 * Injects a fault while an operation is held at a step, and waits until k8sd runs again.
 * @returns the result of the command; undefined if it got no answer
 */
export async function interrupted<T>(interruption: Interruption<T>): Promise<T | undefined> {
  const { host, points, step, moment = "in-run", run, fault } = interruption;
  await points.hold(step, moment);
  const running = run().catch(() => undefined);
  await points.reached(step, moment);
  await fault();
  await points.clear();
  const ended = await running;
  await waitForDaemon(host);
  return ended;
}
