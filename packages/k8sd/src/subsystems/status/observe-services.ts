import { createShared } from "@k8sd/lib/shared.ts";
import { withDeadline } from "@k8sd/lib/wait.ts";
import { enabledComponents } from "../../core/components/all-components.ts";
import { processStartedAt } from "../../core/host/processes.ts";
import { readReason } from "../../core/host/services/reason-in-log.ts";
import { recentMinutes } from "../../core/host/services/recent-restarts.ts";
import type { ServiceManager, ServiceStatus } from "../../core/host/services/service-manager.ts";
import { type LocalNode, serviceStages } from "../../core/node/record.ts";
import type { Observation } from "./conditions.ts";
import { withoutDependents } from "./root-causes.ts";

const queryMs = 15_000;
/** A slower log is in a later status. */
const logMs = 1_000;
const loopRestarts = 3;
/** Between two crashes a service counts as running, so a process this young proves nothing. */
const youngMs = 3_000;
/** A service that has run this long has recovered. */
const stableMs = 120_000;

interface Service extends ServiceStatus {
  readonly name: string;
  readonly ageMs: number;
}

export interface ServicesObservation {
  readonly running: Observation;
  /** A note about services that run now, but keep crashing. */
  readonly stable: Observation | undefined;
}

export type ObserveServices = (node: LocalNode, signal: AbortSignal) => Promise<ServicesObservation>;

/** Reports the node's services that do not run or keep crashing, with the reason from their log. */
export function createServicesObserver(
  services: Pick<ServiceManager, "statuses" | "logs" | "unitOf">,
  startedAt = processStartedAt,
): ObserveServices {
  // Each query starts a process, so requests at the same time share one.
  const sharedStatuses = createShared<readonly ServiceStatus[]>(queryMs);
  const sharedLog = createShared<void>(queryMs);
  const lastWords = new Map<string, string | undefined>();

  async function explanation({ name, reason = "" }: Service, signal: AbortSignal): Promise<string> {
    const unit = services.unitOf?.(name);
    const more = unit === undefined ? "" : `. See 'journalctl -u ${unit}'`;
    // The log does not know why a process was killed.
    if (/signal 9\b|SIGKILL|memory/.test(reason)) return more;
    const read = async (abort: AbortSignal) => void lastWords.set(name, await readReason(services, name, abort));
    await sharedLog(name, withDeadline(signal, logMs), read).catch(() => undefined);
    const line = lastWords.get(name);
    return `${line === undefined ? "" : `; its log says: ${line}`}${more}`;
  }

  async function describe(service: Service, signal: AbortSignal): Promise<string> {
    const { name, state, reason, restarts = 0, recentRestarts = 0 } = service;
    if (isLooping(service)) {
      const facts = [`${Math.max(restarts, recentRestarts)} restarts`, ...(reason === undefined ? [] : [reason])];
      return `${name} is in a crash loop (${facts.join(", ")})${await explanation(service, signal)}`;
    }
    const text = `${name} is ${state}${reason === undefined ? "" : ` (${reason})`}`;
    return reason === undefined || state === "stopped" ? text : `${text}${await explanation(service, signal)}`;
  }

  async function unstable(all: readonly Service[], signal: AbortSignal): Promise<Observation | undefined> {
    const found = all.filter(({ recentRestarts = 0, ageMs }) => recentRestarts >= loopRestarts && ageMs < stableMs);
    if (found.length === 0) return undefined;
    const texts = found.map(
      async (each) =>
        `${each.name} is running, but crashed ${each.recentRestarts} times in the last ${recentMinutes} minutes${await explanation(each, signal)}`,
    );
    return { ok: false, harmless: true, reason: "CrashLoop", message: (await Promise.all(texts)).join("; ") };
  }

  return async (node, signal) => {
    const staged = serviceStages(node).flat();
    const names = enabledComponents(node.spec).flatMap(({ name }) => (staged.includes(name) ? [name] : []));
    const statuses = await sharedStatuses(names.join(), signal, (abort) => services.statuses(names, abort));
    const all = await Promise.all(
      statuses.map(async (status, index): Promise<Service> => {
        const now = Date.now();
        const at = status.recentRestarts && status.pid ? await startedAt(status.pid, now) : undefined;
        return { ...status, name: names[index] ?? "", ageMs: now - (at ?? now) };
      }),
    );
    const down = all.filter((each) => each.state !== "running" || isLooping(each));
    for (const { name, recentRestarts } of all) if (!recentRestarts && down.length === 0) lastWords.delete(name);
    const parts = down.map(({ name }) => name);
    const named = down.filter(({ name }) => withoutDependents(parts).includes(name));
    const [texts, stable] = await Promise.all([
      Promise.all(named.map((each) => describe(each, signal))),
      unstable(
        all.filter((each) => !down.includes(each)),
        signal,
      ),
    ]);
    if (down.length === 0) {
      return { running: { ok: true, reason: "AllRunning", message: `${names.length} services run` }, stable };
    }
    const reason = named.some(isLooping) ? "CrashLoop" : "NotRunning";
    return { running: { ok: false, reason, message: texts.join(", "), parts }, stable };
  };
}

function isLooping({ state, reason, restarts = 0, recentRestarts = 0, ageMs }: Service): boolean {
  if (state === "stopped") return false;
  if (state === "running") return recentRestarts >= loopRestarts && ageMs < youngMs;
  return Math.max(recentRestarts, reason === undefined ? 0 : restarts) >= loopRestarts;
}
