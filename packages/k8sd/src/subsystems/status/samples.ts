import type { NodeDb } from "../../core/node-db/node-db.ts";

/** What a node measures of itself. A value that could not be measured is undefined. */
export interface Measurement {
  /** Milliseconds until a write is stored in the datastore. */
  readonly commitMs: number | undefined;
  /** Milliseconds of a request to the API server. */
  readonly apiMs: number | undefined;
  /** Used parts, from 0 to 1. */
  readonly memory: number | undefined;
  readonly disk: number | undefined;
  /** Number of members that do not answer. */
  readonly unreachable: number | undefined;
}

export interface Sample {
  /** Milliseconds since the Unix epoch. */
  readonly at: number;
  readonly commitMs: number | null;
  readonly apiMs: number | null;
  readonly memory: number | null;
  readonly disk: number | null;
  readonly unreachable: number | null;
}

/** The measurements of the last day. */
export interface Samples {
  /** Replaces the one of the same minute. */
  add(measured: Measurement): void;
  /** The oldest first. */
  list(): readonly Sample[];
}

const minuteMs = 60_000;
const minutesOfDay = 1440;

export function createSamples(db: NodeDb, now: () => number): Samples {
  const write = db.prepare(
    `INSERT OR REPLACE INTO sample (minute, at, commit_ms, api_ms, memory, disk, unreachable)
       VALUES (?, ?, ?, ?, ?, ?, ?)`,
  );
  // The clock may have been ahead.
  const read = db.prepare<[number, number], Sample>(
    `SELECT at, commit_ms AS commitMs, api_ms AS apiMs, memory, disk, unreachable
       FROM sample WHERE at > ? AND at <= ? ORDER BY at`,
  );
  return {
    add: ({ commitMs, apiMs, memory, disk, unreachable }) => {
      const at = now();
      const values = [commitMs, apiMs, memory, disk, unreachable].map((value) => value ?? null);
      write.run(Math.floor(at / minuteMs) % minutesOfDay, at, ...values);
    },
    list: () => read.all(now() - minutesOfDay * minuteMs, now()),
  };
}
