import { readFile } from "node:fs/promises";
import { join } from "node:path";
import { expect } from "vitest";

/** The released commits, each with a folder of files that it wrote. */
export const releases = ["41d8484", "e00997b8"] as const;
export type Release = (typeof releases)[number];

export const releasedFile = (release: Release, name: string): string => join(import.meta.dirname, release, name);

/** Facts about a released node that are not on its disk. A worker has no tokens. */
export interface Known {
  readonly address: string;
  readonly authToken: string;
  readonly capiToken: string;
  readonly joinToken: string;
  readonly datastoreUrl?: string;
  /** The released daemon's answers, by path. */
  readonly answers: Readonly<Record<string, unknown>>;
}

export async function knownOf(release: Release, name: string): Promise<Known> {
  const known = (JSON.parse(await readFile(releasedFile(release, "known.json"), "utf8")) as Record<string, Known>)[
    name
  ];
  if (known === undefined) throw new Error(`${release} has no node ${name}`);
  return known;
}

interface Answer {
  readonly error: string;
  readonly metadata?: unknown;
}

/** Checks that the current daemon's answers contain the released daemon's answers. */
export async function expectSameAnswers(
  { answers }: Pick<Known, "answers">,
  ask: (path: string) => Promise<Answer>,
): Promise<void> {
  for (const [path, answer] of Object.entries(answers)) {
    const look = async () => {
      const { error, metadata } = await ask(path);
      return { path, error, metadata };
    };
    // A feature counts as enabled once its images are imported again and its Pods run.
    await expect.poll(look, { timeout: 240_000 }).toEqual({ path, error: "", metadata: lasting(answer) });
  }
}

/** Fields that change over time. */
const passing = new Set([
  ...["updated-at", "observed-at", "last-contact", "liveness", "conditions", "message", "version"],
  ...["since", "round-trip-ms", "clock-skew-ms", "revision", "size", "size-in-use", "behind", "changed-at"],
  // Of the snapshot schedule. A snapshot may be due when the node starts.
  ...["last", "path", "next"],
]);

function lasting(answer: unknown): unknown {
  if (Array.isArray(answer)) return expect.arrayContaining(answer.map(lasting));
  if (typeof answer !== "object" || answer === null) return answer;
  const fields = Object.entries(answer).filter(([name]) => !passing.has(name));
  return expect.objectContaining(Object.fromEntries(fields.map(([name, value]) => [name, lasting(value)])));
}
