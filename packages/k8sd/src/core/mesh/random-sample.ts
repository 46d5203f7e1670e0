import type { NodeId, Random, Sender } from "./types.ts";

/**
 * Returns random nodes for gossip, only connected ones if there are enough. A new connection costs as much as hundreds of
 * messages, and gossip spreads from any node. Probes do not use this, so every node has some connections.
 */
export function sampleConnected(
  ids: readonly NodeId[],
  count: number,
  { connected }: Pick<Sender, "connected">,
  random: Random,
): NodeId[] {
  const near = connected(ids);
  return sample(near.length >= count ? near : ids, count, random);
}

/** Returns up to `count` different items in random order. */
export function sample<T>(items: readonly T[], count: number, random: Random): T[] {
  const size = items.length;
  if (count * 3 < size) {
    const picked = new Set<number>();
    while (picked.size < count) picked.add(Math.floor(random.next() * size));
    return [...picked].map((index) => items[index] as T);
  }
  return shuffled(items, random).slice(0, count);
}

export function shuffled<T>(items: readonly T[], random: Random): T[] {
  const copy = [...items];
  for (let last = copy.length - 1; last > 0; last--) {
    const other = Math.floor(random.next() * (last + 1));
    [copy[last], copy[other]] = [copy[other] as T, copy[last] as T];
  }
  return copy;
}
