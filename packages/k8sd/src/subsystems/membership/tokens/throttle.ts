import { parseSource } from "@k8sd/lib/ip.ts";

export interface ThrottleOptions {
  /** Wrong secrets that a source may present in a row. */
  readonly burst: number;
  /** After this time the source may try once more. */
  readonly refillMs: number;
  /** Maximum number of remembered sources; the oldest is dropped first. */
  readonly maxSources: number;
}

/** Protects the datastore from load. Secrets cannot be guessed anyway, because they have at least 160 random bits. */
export const defaultThrottle: ThrottleOptions = { burst: 10, refillMs: 6_000, maxSources: 4_096 };

/** Limits how often a source address may present wrong secrets. */
export interface Throttle {
  /** Milliseconds until this source may try again. */
  wait(source: string): number;
  failed(source: string): void;
}

interface Debt {
  /** Number of wrong secrets, which decreases over time. */
  readonly level: number;
  readonly at: number;
}

/** @param now a monotonic clock, in milliseconds */
export function createThrottle(options: ThrottleOptions, now: () => number): Throttle {
  const debts = new Map<string, Debt>();
  const levelOf = (source: string): number => {
    const debt = debts.get(source);
    if (debt === undefined) return 0;
    return Math.max(0, debt.level - (now() - debt.at) / options.refillMs);
  };
  return {
    wait: (source) => {
      const over = levelOf(keyOf(source)) - (options.burst - 1);
      return over <= 0 ? 0 : Math.ceil(over * options.refillMs);
    },
    failed: (source) => {
      const key = keyOf(source);
      const level = Math.min(levelOf(key) + 1, options.burst);
      debts.delete(key);
      debts.set(key, { level, at: now() });
      const [oldest] = debts.keys();
      if (debts.size > options.maxSources && oldest !== undefined) debts.delete(oldest);
    },
  };
}

/** IPv6 addresses are counted per /64, because a machine can use all of them. */
function keyOf(source: string): string {
  const ip = parseSource(source);
  if (ip === undefined) return source.slice(0, 64);
  return ip.family === 4 ? `4:${ip.value}` : `6:${ip.value >> 64n}`;
}
