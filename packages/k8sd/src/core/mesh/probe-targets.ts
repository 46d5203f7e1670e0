import type { NodeId } from "./types.ts";

interface RingNode {
  readonly id: NodeId;
  /** Hash of the ID. */
  readonly hash: number;
}

/**
 * Selects the nodes that a node of a large cluster probes: its successor on each of several rings with different orders (the
 * monitoring topology of Rapid, USENIX ATC 2018). Every node has about as many observers, the graph stays connected when many
 * nodes fail, and a new node changes only one link per ring. Probing all nodes in turn would need connections between all.
 *
 * @param self the hash of this node
 * @returns each node once, so fewer than `rings` if it is the successor on several rings
 */
export function nextOnRings(self: number, others: readonly RingNode[], rings: number): NodeId[] {
  const successors = new Set<NodeId>();
  for (let ring = 0; ring < rings; ring++) {
    const own = positionOn(ring, self);
    let nearest: NodeId | undefined;
    let least = Number.POSITIVE_INFINITY;
    for (const { id, hash } of others) {
      const distance = (positionOn(ring, hash) - own) >>> 0;
      if (distance < least) {
        nearest = id;
        least = distance;
      }
    }
    if (nearest !== undefined) successors.add(nearest);
  }
  return [...successors];
}

/** MurmurHash3's finalizer, with the ring as seed. */
function positionOn(ring: number, hash: number): number {
  let mixed = hash ^ Math.imul(ring + 1, 0x9e3779b1);
  mixed = Math.imul(mixed ^ (mixed >>> 16), 0x85ebca6b);
  mixed = Math.imul(mixed ^ (mixed >>> 13), 0xc2b2ae35);
  return (mixed ^ (mixed >>> 16)) >>> 0;
}
