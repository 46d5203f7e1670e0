import type { Random } from "@k8sd/k8sd/core/mesh/types.ts";
import { seededRandom } from "../../packages/lib/test/support/random.ts";

export interface Dice extends Random {
  between(low: number, high: number): number;
  /** An integer from `low` to `high`, including both. */
  whole(low: number, high: number): number;
  chance(probability: number): boolean;
  pick<T>(items: readonly T[]): T;
}

export function createDice(seed: number): Dice {
  const next = seededRandom(Math.imul(seed + 1, 0x9e3779b1));
  const dice: Dice = {
    next,
    between: (low, high) => low + (high - low) * next(),
    whole: (low, high) => low + Math.floor(next() * (high - low + 1)),
    chance: (probability) => next() < probability,
    pick: (items) => {
      const item = items[Math.floor(next() * items.length)];
      if (item === undefined) throw new Error("cannot pick from nothing");
      return item;
    },
  };
  return dice;
}
