import type { BroadcastQueue } from "./broadcast-queue.ts";
import type { DetectorOptions } from "./detector-options.ts";
import type { Update } from "./messages.ts";
import { sample, sampleConnected } from "./random-sample.ts";
import type { Timers } from "./timers.ts";
import type { NodeId, Random, Sender } from "./types.ts";

export interface GossipDeps {
  readonly timers: Timers;
  readonly random: Random;
  readonly sender: Pick<Sender, "connected">;
  readonly broadcasts: BroadcastQueue;
  live(): readonly NodeId[];
  /** Lifeguard's local health. A slow node gossips less often, so that overloaded nodes do not overload each other. */
  awareness(): number;
  /** Sends a message with queued updates. */
  send(to: NodeId): void;
}

/**
 * Sends queued updates to a few nodes at a time. Suspicions, deaths and refutations are urgent and go to any node, because the
 * connected ones may be the slow ones. New nodes are routine and go to connected nodes, so that many joins at once cost few
 * messages and no connections.
 */
export interface Gossip {
  spread(update: Update, urgency: "urgent" | "routine"): void;
  /** Sends immediately and to more nodes, because a node that gets little CPU may be declared dead before its next turn. */
  refute(update: Update): void;
}

export function createGossip(options: DetectorOptions, deps: GossipDeps): Gossip {
  const { timers, random, broadcasts } = deps;
  let urgent = false;
  let cancel: (() => void) | undefined;

  function sendToSome(count: number): void {
    const live = deps.live();
    for (const to of urgent ? sample(live, count, random) : sampleConnected(live, count, deps.sender, random)) {
      if (broadcasts.empty) break;
      deps.send(to);
    }
  }

  function round(): void {
    cancel = undefined;
    sendToSome(options.gossipFanout);
    urgent &&= !broadcasts.empty;
    if (!broadcasts.empty) schedule(1);
  }

  function schedule(share: number): void {
    const interval = urgent ? options.gossipIntervalMs : options.routineGossipIntervalMs;
    cancel = timers.after(share * interval * (1 + deps.awareness()), round);
  }

  function spread(update: Update, urgency: "urgent" | "routine"): void {
    broadcasts.add(update);
    if (urgency === "urgent" && !urgent) {
      urgent = true;
      cancel?.();
      cancel = undefined;
    }
    if (cancel === undefined) schedule(random.next());
  }

  return {
    spread,
    refute: (update) => {
      spread(update, "urgent");
      sendToSome(2 * options.gossipFanout);
    },
  };
}
