import { errorCode, errorText } from "@k8sd/lib/app-error.ts";
import type { Logger } from "pino";
import type { Endpoint } from "./endpoints-file.ts";
import type { Relay } from "./relay.ts";

export interface Backend {
  endpoint: Endpoint;
  readonly relays: Set<Relay>;
  /** Failed connection attempts since the last success. A backend without failures counts as live. */
  failures: number;
  /** Monotonic time, so that a change of the system clock does not stop the probes. */
  lastContactAt: number;
  timer: NodeJS.Timeout | undefined;
  probing: boolean;
  /** False after the backend was removed. Its connections stay open for the grace period. */
  current: boolean;
}

export interface BackendTimes {
  /** A live backend is probed if there was no successful connection for this long. */
  readonly checkMs: number;
  /** A failed backend is probed after this time. The time doubles with each failure, up to `maxRetryMs`. */
  readonly firstRetryMs: number;
  readonly maxRetryMs: number;
  /** How long connections to a removed backend may stay open. */
  readonly graceMs: number;
}

export interface BackendsDeps {
  readonly log: Logger;
  /** Opens a connection and closes it. Rejects if that fails. */
  probe(endpoint: Endpoint): Promise<void>;
}

/** After this many probes without any answer the machine is probably gone, and its open connections would hang. */
const silentProbes = 3;
/** Interval of the probes of a removed backend that still has connections. */
const removedCheckMs = 2_000;

/** Tracks which API servers are reachable, from the connections of clients and from probes. */
export function createBackends(times: BackendTimes, deps: BackendsDeps) {
  const { log } = deps;
  const backends = new Map<string, Backend>();
  let turn = 0;
  let stopped = false;

  const current = (): Backend[] => [...backends.values()].filter((backend) => backend.current);

  function schedule(backend: Backend, delayMs: number): void {
    // The timer of a removed backend ends its grace period.
    if (!backend.current || stopped) return;
    clearTimeout(backend.timer);
    backend.timer = setTimeout(() => void check(backend), delayMs).unref();
  }

  async function check(backend: Backend): Promise<void> {
    const quietMs = performance.now() - backend.lastContactAt;
    if (backend.failures === 0 && quietMs < times.checkMs) return schedule(backend, times.checkMs - quietMs);
    if (backend.probing) return;
    backend.probing = true;
    try {
      await deps.probe(backend.endpoint);
      succeeded(backend);
    } catch (error) {
      noteFailure(backend, error);
    } finally {
      backend.probing = false;
    }
  }

  function succeeded(backend: Backend): void {
    if (backend.failures > 0) log.info({ backend: backend.endpoint.text }, "API server answers again");
    backend.failures = 0;
    backend.lastContactAt = performance.now();
    schedule(backend, times.checkMs);
  }

  function noteFailure(backend: Backend, error: unknown): void {
    backend.failures += 1;
    if (backend.failures === 1) {
      log.warn({ backend: backend.endpoint.text, reason: errorText(error) }, "API server does not answer");
    }
    if (backend.failures >= silentProbes && isSilence(error)) cutOff(backend);
    schedule(backend, Math.min(times.firstRetryMs * 2 ** (backend.failures - 1), times.maxRetryMs));
  }

  /** Closes the connections only if another backend is live, so that clients reconnect to it. */
  function cutOff(backend: Backend): void {
    if (backend.relays.size === 0 || !current().some(({ failures }) => failures === 0)) return;
    log.warn(
      { backend: backend.endpoint.text, connections: backend.relays.size },
      "Closed connections to an unreachable API server",
    );
    closeConnections(backend);
  }

  function closeConnections(backend: Backend): void {
    for (const { close } of backend.relays) close();
  }

  function drop(backend: Backend): void {
    backend.current = false;
    clearTimeout(backend.timer);
    const grace = setTimeout(() => {
      backends.delete(backend.endpoint.text);
      closeConnections(backend);
    }, times.graceMs).unref();
    backend.timer = grace;
    cutOffWhenSilent(backend, () => backend.timer === grace && backend.relays.size > 0 && !stopped);
  }

  /** The old address of a control plane is often removed during the grace period, and connections to it would hang. */
  function cutOffWhenSilent(backend: Backend, isInGrace: () => boolean): void {
    setTimeout(async () => {
      if (!isInGrace()) return;
      const isSilent = await deps.probe(backend.endpoint).then(() => false, isSilence);
      if (isSilent && isInGrace()) cutOff(backend);
      cutOffWhenSilent(backend, isInGrace);
    }, removedCheckMs).unref();
  }

  function add(endpoint: Endpoint): void {
    const known = backends.get(endpoint.text);
    if (known?.current) {
      const hint = endpoint.away === true && known.endpoint.away !== true;
      known.endpoint = endpoint;
      if (hint) suspect(known);
      return;
    }
    const backend = known ?? {
      endpoint,
      relays: new Set(),
      failures: 0,
      lastContactAt: Number.NEGATIVE_INFINITY,
      timer: undefined,
      probing: false,
      current: true,
    };
    backend.current = true;
    backend.endpoint = endpoint;
    backends.set(endpoint.text, backend);
    schedule(backend, 0);
  }

  /** Probes a backend that was slower than another one, or whose node is reported as away. */
  function suspect(backend: Backend): void {
    if (backend.failures > 0 || backend.probing) return;
    backend.lastContactAt = Number.NEGATIVE_INFINITY;
    schedule(backend, 0);
  }

  return {
    /** Replaces the set of backends. Connections to remaining backends are not affected. */
    set(endpoints: readonly Endpoint[]): void {
      const texts = new Set(endpoints.map(({ text }) => text));
      for (const backend of current()) if (!texts.has(backend.endpoint.text)) drop(backend);
      endpoints.forEach(add);
    },
    /**
     * Returns backends in the order in which to try them: live ones, live fallbacks, those whose node is reported as away, failed
     * ones. Among equals, those with the fewest connections are first, in rotation.
     */
    candidates(): readonly Backend[] {
      turn += 1;
      const all = current();
      const rotated = all.map((_, index) => all[(index + turn) % all.length] as Backend);
      const rank = ({ endpoint }: Backend): number => (endpoint.away ? 2 : 0) + (endpoint.fallback ? 1 : 0);
      const live = rotated
        .filter(({ failures }) => failures === 0)
        .sort((a, b) => rank(a) - rank(b) || a.relays.size - b.relays.size);
      const dead = rotated.filter(({ failures }) => failures > 0).sort((a, b) => a.failures - b.failures);
      return [...live, ...dead];
    },
    succeeded,
    /** Counts a failed connection of a client. Only the first one counts, because many clients can fail at the same moment. */
    failed(backend: Backend, error: unknown): void {
      if (backend.failures === 0) noteFailure(backend, error);
    },
    suspect,
    all: (): readonly Backend[] => [...backends.values()],
    stop(): void {
      stopped = true;
      for (const backend of backends.values()) {
        clearTimeout(backend.timer);
        closeConnections(backend);
      }
    },
  };
}

function isSilence(error: unknown): boolean {
  return ["ETIMEDOUT", "EHOSTUNREACH", "ENETUNREACH", "EHOSTDOWN"].includes(String(errorCode(error)));
}
