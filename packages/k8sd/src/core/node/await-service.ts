import { AppError, errorText, isKind } from "@k8sd/lib/app-error.ts";
import { sleep, withDeadline } from "@k8sd/lib/wait.ts";
import type { ComponentSpec, NodeSpec } from "../components/component.ts";
import { readReason } from "../host/services/reason-in-log.ts";
import type { ServiceManager } from "../host/services/service-manager.ts";

/** A program that ends this often before it is ready will not recover by itself. */
const maxRestarts = 3;
const lookMs = 500;
/** Time to collect the state and the log for an error. */
const explainMs = 5_000;

type ServiceState = Pick<ServiceManager, "status" | "logs">;

/**
 * Waits until a component is ready. Fails early when the program ends repeatedly. The error includes the service's
 * state and the line of its log that explains it.
 * @param patienceMs waits this long even if the component itself gives up earlier
 */
export async function awaitService(
  component: ComponentSpec,
  spec: NodeSpec,
  services: ServiceState,
  signal: AbortSignal,
  patienceMs = 0,
): Promise<void> {
  const settled = new AbortController();
  const both = AbortSignal.any([signal, settled.signal]);
  try {
    await Promise.race([
      untilReady(component, spec, both, patienceMs),
      untilMaxRestarts(component.name, services, both),
    ]);
  } catch (error) {
    // A cancelled caller needs no explanation; after a timeout the log explains the delay.
    if (signal.aborted && !isTimeout(signal.reason)) throw signal.reason;
    throw await explained(component.name, signal.aborted ? undefined : error, services);
  } finally {
    settled.abort();
  }
}

async function untilReady(
  component: ComponentSpec,
  spec: NodeSpec,
  signal: AbortSignal,
  patienceMs: number,
): Promise<void> {
  const end = performance.now() + patienceMs;
  for (let within = signal; ; within = withDeadline(signal, Math.ceil(end - performance.now()))) {
    try {
      return await component.ready(spec, within);
    } catch (error) {
      if (signal.aborted || !isKind(error, "timeout") || performance.now() >= end) throw error;
    }
  }
}

async function untilMaxRestarts(name: string, services: ServiceState, signal: AbortSignal): Promise<never> {
  for (;;) {
    await sleep(lookMs, signal);
    const { state, restarts = 0 } = await services.status(name, signal);
    if (state !== "running" && restarts >= maxRestarts) {
      throw new AppError("unavailable", `cannot start ${name}: it ended ${restarts} times`, { retryable: false });
    }
  }
}

async function explained(name: string, error: unknown, services: ServiceState): Promise<AppError> {
  const signal = AbortSignal.timeout(explainMs);
  const [status, line] = await Promise.all([services.status(name, signal), readReason(services, name, signal)]);
  const what = error === undefined ? `${name} is not ready` : errorText(error);
  const reason = status.reason === undefined ? "" : ` (${status.reason})`;
  const log = line === undefined ? "" : `, its log says: ${line}`;
  return new AppError("unavailable", `${what}; its state is ${status.state}${reason}${log}`, {
    cause: error,
    retryable: false,
    remedy: `Look at the whole log of ${name}, and at the extra arguments of the configuration.`,
  });
}

function isTimeout(reason: unknown): boolean {
  return reason instanceof Error && reason.name === "TimeoutError";
}
