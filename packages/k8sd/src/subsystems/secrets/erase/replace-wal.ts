import { createReadStream } from "node:fs";
import { join } from "node:path";
import type { Datastore } from "@k8sd/datastore/client/datastore.ts";
import { isMissingFile } from "@k8sd/lib/app-error.ts";
import { namesIn } from "@k8sd/lib/read-file.ts";
import { sleep } from "@k8sd/lib/wait.ts";
import { encryptionPrefix } from "../../../core/secrets/encryption-keys.ts";

export interface Wal {
  readonly directory: string;
  /** The directory with Raft's snapshots. */
  readonly snapshots: string;
  /** Number of segments that etcd keeps. */
  readonly kept: number;
}

export const segmentBytes = 64_000_000;
/** Replacing more segments would write gigabytes. */
const maxKept = 16;
/** etcd keeps its latest 5,000 entries in memory. */
const fillerBytes = 16 * 1024;
const writesAtOnce = 64;
const lookMs = 1_000;

/** The first bytes of a Secret in protobuf and in JSON. */
const plainSecrets = ["k8s\0\n\x0c\n\x02v1\x12\x06Secret", '{"kind":"Secret","apiVersion":"v1"'];
const overlapBytes = 64;

/** @returns undefined when etcd's arguments keep all segments, or too many */
export function walOf(args: ReadonlyMap<string, string | undefined>, defaultDataDir: string): Wal | undefined {
  const member = join(args.get("--data-dir") ?? defaultDataDir, "member");
  const kept = Number(args.get("--max-wals") ?? 5);
  if (!(kept > 0 && kept <= maxKept)) return undefined;
  return { directory: args.get("--wal-dir") || join(member, "wal"), snapshots: join(member, "snap"), kept };
}

/** The names are two hex numbers of a fixed length, so they sort by age. */
const filesIn = async (directory: string, ending: string): Promise<readonly string[]> =>
  (await namesIn(directory)).filter((name) => name.endsWith(ending)).toSorted();

/** The Raft index of a snapshot, or of a segment's first entry. */
const indexOf = (name = ""): number => Number.parseInt(name.split("-")[1] ?? "0", 16);

async function hasPlainSecret(path: string, signal: AbortSignal): Promise<boolean> {
  let end: Buffer = Buffer.alloc(0);
  try {
    for await (const chunk of createReadStream(path, { signal, highWaterMark: 1024 * 1024 })) {
      const bytes = Buffer.concat([end, chunk as Buffer]);
      if (plainSecrets.some((start) => bytes.includes(start))) return true;
      end = bytes.subarray(-overlapBytes);
    }
  } catch (error) {
    // etcd has deleted it meanwhile.
    if (!isMissingFile(error)) throw error;
  }
  return false;
}

/**
 * Makes etcd delete the segments of its WAL that have Secrets in plain text. It has no call for this, and deletes a segment only when a
 * snapshot and enough newer segments exist. So this sends transactions whose condition fails: they fill the WAL and change no data.
 * @param deps `prepare` gets the number of segments that the WAL grows by
 */
export async function replaceWal(
  { directory, snapshots, kept }: Wal,
  deps: { readonly datastore: Pick<Datastore, "txn">; readonly prepare: (segments: number) => Promise<void> },
  signal: AbortSignal,
): Promise<void> {
  let last: string | undefined;
  for (const name of (await filesIn(directory, ".wal")).toReversed()) {
    if (last === undefined && (await hasPlainSecret(join(directory, name), signal))) last = name;
  }
  if (last === undefined) return;
  await deps.prepare(kept + 1);
  const key = `${encryptionPrefix}filler`;
  const fill = (bytes: number): Promise<unknown> => {
    const compare = [{ key, target: "version", is: ">", to: 0 }] as const;
    const success = [{ op: "put", key, value: new Uint8Array(bytes) }] as const;
    return Promise.all(
      Array.from({ length: writesAtOnce }, () => deps.datastore.txn({ compare, success }, { signal })),
    );
  };
  for (;;) {
    const segments = await filesIn(directory, ".wal");
    if (!segments.includes(last)) return;
    const newer = segments.slice(segments.indexOf(last) + 1);
    if (newer.length < kept) await fill(fillerBytes);
    else if (indexOf((await filesIn(snapshots, ".snap")).at(-1)) <= indexOf(newer[0])) await fill(0);
    // etcd looks for segments to delete twice a minute.
    else await sleep(lookMs, signal);
  }
}
