import { describe, expect, test } from "vitest";
import { largestConsumer } from "../../../../src/subsystems/datastore/largest-consumer.ts";

const objects = (prefix: (index: number) => string, count: number, bytes: number): [string, number][] =>
  Array.from({ length: count }, (_, index) => [`/registry/${prefix(index)}/o${index}`, bytes]);

function consumerOf(all: readonly [string, number][], inUse = 0): Promise<string> {
  const sizes = new Map(all);
  const keys = [...sizes.keys()].sort();
  const range = async ({ key, from = "" }: { key?: string; from?: string }, { limit = 1 }) => {
    if (key !== undefined) return { kvs: [{ value: { length: sizes.get(key) } }] };
    const rest = keys.filter((each) => each >= from);
    return { kvs: rest.slice(0, limit).map((each) => ({ key: Buffer.from(each) })), more: rest.length > limit };
  };
  return largestConsumer({ range } as never, inUse, AbortSignal.timeout(10_000));
}

describe("largestConsumer", () => {
  const events = objects(() => "events/shop", 6_000, 500);

  test.each([
    ["secrets in ci", objects(() => "secrets/ci", 40, 1e6)],
    ["configmaps", objects((index) => `configmaps/team-${index % 10}`, 40, 1e6)],
    ["reports.scan.example.com in ci", objects(() => "scan.example.com/reports/ci", 40, 1e6)],
    ["nodes", objects(() => "minions", 40, 1e6)],
    ["events in shop", objects(() => "secrets/ci", 2, 1e6)],
  ])("finds %s", async (expected, more) => {
    expect(await consumerOf([...events, ...more])).toBe(expected);
  });

  test("blames no objects for space that old revisions take", async () => {
    expect(await consumerOf(events, 1e9)).toMatch(/^old revisions/);
  });
});
