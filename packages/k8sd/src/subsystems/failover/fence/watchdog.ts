import { closeSync, constants, openSync, writeSync } from "node:fs";
import { join } from "node:path";
import { errorText } from "@k8sd/lib/app-error.ts";
import { exists, namesIn, readTextOrEmpty } from "@k8sd/lib/read-file.ts";
import type { Host } from "../../../core/host/host.ts";
import { watchdogMs } from "./permit.ts";

/** Synchronous, so that a keep-alive never waits for Node's thread pool. Opening the device starts it, and counts as a keep-alive. */
export interface Watchdog {
  keepAlive(): void;
  /** Stops the timer. It keeps running when the process ends without this. */
  stop(): void;
}

export type FoundWatchdog = { readonly device: string } | { readonly problem: string };

const devices = "/sys/class/watchdog";
const containerMarks = ["/run/systemd/container", "/run/.containerenv", "/.dockerenv"];

/** Finds a watchdog that no other program uses and sets its timeout. Loads the kernel's software watchdog when there is none. */
export async function findWatchdog(run: Host["run"], signal: AbortSignal): Promise<FoundWatchdog> {
  if ((await Promise.all(containerMarks.map(exists))).includes(true)) {
    return { problem: "it runs in a container, whose watchdog would reset the host" };
  }
  const problems = new Set<string>();
  const attempt = (work: Promise<unknown>): Promise<boolean> =>
    work.then(
      () => true,
      (error: unknown) => !problems.add(errorText(error)),
    );
  async function tryAll(): Promise<string | undefined> {
    for (const name of (await namesIn(devices)).toSorted()) {
      if (await attempt(configure(name, run, signal))) return `/dev/${name}`;
    }
    return undefined;
  }
  const device =
    (await tryAll()) ?? ((await attempt(run(["modprobe", "softdog"], { signal }))) ? await tryAll() : undefined);
  return device === undefined ? { problem: [...problems].join("; ") || "the kernel has no watchdog" } : { device };
}

async function configure(name: string, run: Host["run"], signal: AbortSignal): Promise<void> {
  const attribute = async (which: string): Promise<string> =>
    (await readTextOrEmpty(join(devices, name, which))).trim();
  if ((await attribute("nowayout")) !== "0") throw new Error(`${name} may be impossible to stop`);
  const seconds = String(watchdogMs / 1_000);
  const { stdout } = await run(["wdctl", "--settimeout", seconds, `/dev/${name}`], { signal });
  if (!stdout.includes("MAGICCLOSE")) throw new Error(`${name} would stop when k8s-fence crashes`);
  const timeout = await attribute("timeout");
  if (timeout !== seconds) throw new Error(`${name} has a timeout of ${timeout} s instead of ${seconds} s`);
}

export function createWatchdog(device: string): Watchdog {
  let descriptor: number | undefined;
  const write = (text: string): number => {
    descriptor ??= openSync(device, constants.O_WRONLY | constants.O_APPEND);
    writeSync(descriptor, text);
    return descriptor;
  };
  return {
    keepAlive: () => void write("."),
    stop: () => {
      // The kernel's "magic close".
      closeSync(write("V"));
      descriptor = undefined;
    },
  };
}
