import { errorText } from "@k8sd/lib/app-error.ts";
import { sleep } from "@k8sd/lib/wait.ts";
import type { Logger } from "pino";
import type { FenceFiles } from "./files.ts";
import { isPermitValid } from "./permit.ts";
import type { FencePromise } from "./promise.ts";
import type { FoundWatchdog, Watchdog } from "./watchdog.ts";

export interface GuardDeps {
  readonly files: FenceFiles;
  readonly promise: FencePromise;
  readonly findWatchdog: (signal: AbortSignal) => Promise<FoundWatchdog>;
  readonly watchdog: (device: string) => Watchdog;
  /** Throws when only a reset can fence the node. */
  readonly stopPods: () => Promise<void>;
  /** Milliseconds since the boot. */
  readonly uptime: () => number;
  readonly log: Logger;
}

const tickMs = 1_000;
const renewMs = 5_000;
const searchMs = 60_000;
/** Within the time that the service has to stop. */
const withdrawMs = 10_000;

const pause = (milliseconds: number, signal: AbortSignal): Promise<unknown> =>
  Promise.allSettled([sleep(milliseconds, signal)]);

/** Stops this node's Pods when it loses the cluster, until the signal. It is a process of its own, so that k8sd may be down. */
export async function runGuard(deps: GuardDeps, stop: AbortSignal): Promise<void> {
  const { files, promise, log } = deps;
  while (!stop.aborted) {
    const known = await files.watchdog();
    // A search would stop the watchdog that an earlier guard has left running.
    const found = known !== undefined && "device" in known ? known : await deps.findWatchdog(stop);
    await files.setWatchdog(found);
    try {
      if ("device" in found) await arm(deps, stop);
      else {
        await promise.withdraw(stop);
        await files.disarm();
      }
    } catch (error) {
      log.warn({ error: errorText(error) }, "Cannot reach the cluster, retrying");
      await pause(renewMs, stop);
      continue;
    }
    if ("device" in found) return guard(deps.watchdog(found.device), deps, stop);
    await pause(searchMs, stop);
  }
}

/** Only in contact with the cluster, because the Pods of a node that has promised nothing need not stop. */
async function arm({ files, promise, uptime }: GuardDeps, signal: AbortSignal): Promise<void> {
  if (await files.isArmed()) return;
  await promise.check(signal);
  await files.setPermit(uptime());
  await files.arm();
}

async function guard(watchdog: Watchdog, deps: GuardDeps, stop: AbortSignal): Promise<void> {
  const { files, promise, uptime, log } = deps;
  let permit = await files.permit();
  let renewedAt = permit ?? Number.NEGATIVE_INFINITY;

  async function setPermit(next: number | undefined): Promise<void> {
    if (next === permit) return;
    await files.setPermit(next);
    if (next === undefined) log.warn("Lost the cluster, stopping all Pods");
    else if (permit === undefined) log.info("Reached the cluster, starting kubelet");
    permit = next;
  }

  async function stopPods(): Promise<boolean> {
    await setPermit(undefined);
    try {
      await deps.stopPods();
      return true;
    } catch (error) {
      log.error({ error: errorText(error) }, "Cannot stop the Pods, so the watchdog will reset the machine");
      return false;
    }
  }

  async function tick(): Promise<void> {
    const at = renewedAt;
    if (isPermitValid(uptime() - at)) {
      watchdog.keepAlive();
      await setPermit(at);
    } else if (await stopPods()) watchdog.keepAlive();
  }

  /** @returns true when the promise is withdrawn */
  async function renewUntil(signal: AbortSignal): Promise<boolean> {
    while (!signal.aborted) {
      const startedAt = uptime();
      try {
        renewedAt = (await promise.renew(signal)) ? startedAt : Number.NEGATIVE_INFINITY;
        await pause(renewMs, signal);
      } catch (error) {
        if (!signal.aborted) log.warn({ error: errorText(error) }, "Cannot renew the permit");
        await pause(tickMs, signal);
      }
    }
    return withdraw(deps);
  }

  const failed = new AbortController();
  const ended = new AbortController();
  const tickOrFail = (): Promise<void> => tick().catch((error: unknown) => failed.abort(error));
  // The watchdog runs before the first promise, and until the withdrawal has ended.
  await tickOrFail();
  const withdrawn = renewUntil(AbortSignal.any([stop, failed.signal])).finally(() => ended.abort());
  while (!ended.signal.aborted) {
    await tickOrFail();
    await pause(tickMs, ended.signal);
  }
  if (await withdrawn) await files.disarm();
  else if (!(await stopPods())) return;
  // Another program may take the device now.
  await files.setWatchdog(undefined);
  watchdog.stop();
  failed.signal.throwIfAborted();
}

/** @returns false when the cluster does not accept it in time */
async function withdraw({ promise, uptime, log }: GuardDeps): Promise<boolean> {
  const signal = AbortSignal.timeout(withdrawMs);
  for (const end = uptime() + withdrawMs; uptime() < end; await pause(tickMs, signal)) {
    try {
      await promise.withdraw(signal);
      return true;
    } catch (error) {
      log.warn({ error: errorText(error) }, "Cannot withdraw the promise");
    }
  }
  return false;
}
