import type { MeshClock, NodeId } from "./types.ts";

/** Both must be exceeded, so that lost packets or a starved process do not count. */
const failures = 3;
const silentMs = 3_000;

/**
 * Finds open connections that deliver nothing, because a firewall forgot them or their local address is gone. TCP itself notices
 * this only after 15 minutes.
 */
export function createDeadConnectionCheck(clock: Pick<MeshClock, "monotonic">) {
  const silent = new Map<NodeId, { count: number; readonly since: number }>();
  return {
    /** Call it after each probe. Returns true if the connection should be replaced. */
    isDead(id: NodeId, answered: boolean): boolean {
      if (answered) {
        silent.delete(id);
        return false;
      }
      const now = clock.monotonic();
      const known = silent.get(id) ?? { count: 0, since: now };
      known.count++;
      silent.set(id, known);
      if (known.count < failures || now - known.since < silentMs) return false;
      silent.delete(id);
      return true;
    },
  };
}
