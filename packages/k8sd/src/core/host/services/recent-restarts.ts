import type { ServiceManager, ServiceStatus } from "./service-manager.ts";

export const recentMinutes = 10;

interface History {
  readonly total: number;
  readonly recent: readonly { readonly at: number; readonly count: number }[];
}

/**
 * Adds `recentRestarts` to the results of `statuses`. Service managers only count all restarts of a service, and k8sd
 * reads that count several times a minute anyway.
 */
export function withRecentRestarts(services: ServiceManager, now = (): number => performance.now()): ServiceManager {
  const histories = new Map<string, History>();

  function note(name: string, status: ServiceStatus): ServiceStatus {
    const { restarts: total = 0 } = status;
    const known = histories.get(name) ?? { total, recent: [] };
    // A start by hand resets the count.
    const before = total < known.total ? { total: 0, recent: [] } : known;
    const added = total > before.total ? [{ at: now(), count: total - before.total }] : [];
    const recent = [...before.recent.filter(({ at }) => now() - at < recentMinutes * 60_000), ...added];
    histories.set(name, { total, recent });
    if (recent.length === 0) return status;
    return { ...status, recentRestarts: recent.reduce((sum, { count }) => sum + count, 0) };
  }

  return {
    ...services,
    statuses: async (names, signal) =>
      (await services.statuses(names, signal)).map((status, index) => note(names[index] ?? "", status)),
  };
}
