import { withDeadline } from "@k8sd/lib/wait.ts";

/** A peer's answer, or the reason why it gave none. */
export interface Asked<Peer, T> {
  readonly peer: Peer;
  readonly answer?: T;
  readonly error?: unknown;
}

/** Longer than a check of the quorum, which some questions start with. */
const usualDeadlineMs = 8_000;

/** Asks peers in parallel. Only the signal makes it fail. */
export function askEach<Peer, T>(
  peers: readonly Peer[],
  ask: (peer: Peer, signal: AbortSignal) => Promise<T>,
  signal: AbortSignal,
  deadlineMs = usualDeadlineMs,
): Promise<readonly Asked<Peer, T>[]> {
  return Promise.all(
    peers.map(async (peer) => {
      try {
        return { peer, answer: await ask(peer, withDeadline(signal, deadlineMs)) };
      } catch (error) {
        signal.throwIfAborted();
        return { peer, error };
      }
    }),
  );
}
