/** Options of the failure detector. Names and meaning follow SWIM and Lifeguard. */
export interface DetectorOptions {
  /** The time between two probes of this node. In a cluster of any size, each node is probed this often on average. */
  readonly probeIntervalMs: number;
  /** With at most this many other nodes, a node probes all of them; with more, only its neighbours on the rings. */
  readonly probesAllUpTo: number;
  /** The number of nodes that probe each node of a larger cluster. */
  readonly rings: number;
  /** One probe in this many goes to a random node, so that every node eventually has a round-trip time to all others. */
  readonly anyProbeEvery: number;
  /** Without an answer for this long, a node requests indirect probes. */
  readonly directTimeoutMs: number;
  /** The number of nodes that are asked for an indirect probe. */
  readonly indirectProbes: number;
  /** One probe in this many goes to a dead node, so that both sides of a healed partition find each other. */
  readonly deadProbeEvery: number;
  readonly gossipIntervalMs: number;
  /** For updates that are not urgent, such as new nodes. */
  readonly routineGossipIntervalMs: number;
  readonly gossipFanout: number;
  /** Each node sends an update this many times log10 of the cluster size. */
  readonly retransmitFactor: number;
  /** Keeps messages at about the size of a packet. */
  readonly updatesPerGossip: number;
  readonly updatesPerProbe: number;
  /** The time between two full state exchanges with a random node. If both states are equal, this takes one small message. */
  readonly syncIntervalMs: number;
  /** The minimum suspicion timeout is base + perDecade × log10 of the cluster size. */
  readonly suspicionBaseMs: number;
  readonly suspicionPerDecadeMs: number;
  /** Multiplies the timeout while only one node suspects, because that node may itself be slow. */
  readonly suspicionMaxFactor: number;
  /** With this many confirmations by other nodes, the timeout is at its minimum. */
  readonly confirmations: number;
  /** How far a slow node extends its own timeouts, at most. */
  readonly awarenessMax: number;
  /** A timer that runs this late means that the process was paused. */
  readonly lateMs: number;
  /** After a pause, a node suspects no other node for this long. Meanwhile it reads the messages that arrived. */
  readonly settleMs: number;
  /** The grace period of a node that is new in the ledger. It is not probed before it sends its first message. */
  readonly newcomerMs: number;
  /** A leaving node stops after this time, even if no other node has confirmed. */
  readonly leaveDeadlineMs: number;
}

/**
 * Goal: all of 100 nodes know of a dead node after 3 s (median) and 6 s (99 %). The first probe starts after `probeIntervalMs` on
 * average (exponential distribution, 99 % within 4.6 intervals) and fails one interval later. The suspicion timeout is
 * base + 2 × perDecade, and gossip takes about 0.4 s: 0.3 + 0.4 + 1.8 + 0.4 s in the median. With a shorter suspicion timeout,
 * processes that get no CPU for a second would be declared dead.
 */
export const detectorDefaults: DetectorOptions = {
  probeIntervalMs: 400,
  probesAllUpTo: 16,
  rings: 6,
  anyProbeEvery: 25,
  directTimeoutMs: 180,
  indirectProbes: 3,
  deadProbeEvery: 5,
  gossipIntervalMs: 100,
  routineGossipIntervalMs: 500,
  gossipFanout: 3,
  retransmitFactor: 4,
  updatesPerGossip: 48,
  updatesPerProbe: 16,
  syncIntervalMs: 5_000,
  suspicionBaseMs: 1_200,
  suspicionPerDecadeMs: 300,
  suspicionMaxFactor: 4,
  confirmations: 3,
  awarenessMax: 8,
  lateMs: 150,
  settleMs: 400,
  newcomerMs: 65_000,
  leaveDeadlineMs: 2_000,
};

/** The time until a suspect is declared dead. @param size the number of all nodes, including suspect and accuser */
export function suspicionTimeout(options: DetectorOptions, size: number, confirmations: number): number {
  const least = options.suspicionBaseMs + options.suspicionPerDecadeMs * Math.log10(Math.max(1, size));
  const expected = Math.min(options.confirmations, size - 2);
  if (expected < 1) return least;
  const most = least * options.suspicionMaxFactor;
  const share = Math.log(confirmations + 1) / Math.log(expected + 1);
  return Math.max(least, most - (most - least) * share);
}

/** How often a node sends each update. */
export function retransmits(options: DetectorOptions, size: number): number {
  return options.retransmitFactor * Math.ceil(Math.log10(size + 1));
}
