import { rm } from "node:fs/promises";
import { createInterface } from "node:readline";
import { errorToJson } from "../../core/operations/errors.ts";
import { allKeys } from "../datastore/copy/batches.ts";
import { withScratchEngine } from "../datastore/copy/scratch-engine.ts";
import { openStore } from "../datastore/copy/store-access.ts";
import { type StoreView, withView } from "./format/content.ts";
import { writeSnapshotFile } from "./format/file.ts";
import { type FileKeys, keysForNew } from "./format/key.ts";
import { loadSnapshot } from "./format/load.ts";
import type { PlainKeys, TryWork, WorkLine, WorkProgress, WorkResults, WriteWork } from "./run-worker.ts";

/** Minimum interval between progress lines. */
const progressEveryMs = 200;

/**
 * The process that `runWork` starts. Reads its work from the first line of standard input.
 * @returns the exit code
 */
export async function runWorker(): Promise<number> {
  const stop = new AbortController();
  for (const signal of ["SIGINT", "SIGTERM"] as const)
    process.on(signal, () => stop.abort(new Error("it was stopped")));
  const tell = (line: WorkLine): void => void process.stdout.write(`${JSON.stringify(line)}\n`);
  try {
    const work = await readWork(process.stdin, stop);
    const progress = throttled((value) => tell({ progress: value }));
    tell({
      result:
        work.kind === "write"
          ? await write(work, stop.signal, progress)
          : await testRestore(work, stop.signal, progress),
    });
    return 0;
  } catch (error) {
    tell({ error: errorToJson(error) });
    return 1;
  } finally {
    // The open input would keep the process alive.
    process.stdin.destroy();
  }
}

/** The end of the input means that the daemon is gone. */
async function readWork(input: NodeJS.ReadableStream, stop: AbortController): Promise<WriteWork | TryWork> {
  const { promise, resolve, reject } = Promise.withResolvers<WriteWork | TryWork>();
  const lines = createInterface({ input });
  lines.once("line", (line) => resolve(JSON.parse(line) as WriteWork | TryWork));
  lines.once("close", () => {
    stop.abort(new Error("k8sd has ended"));
    reject(new Error("the input has no work"));
  });
  return promise;
}

async function write(
  { datastore, prefixes, path, header, lock, secrets }: WriteWork,
  signal: AbortSignal,
  progress: (progress: WorkProgress) => void,
): Promise<WorkResults["write"]> {
  await using store = openStore(datastore);
  const writeView = async (view: StoreView): Promise<WorkResults["write"]> => {
    const { keys, hint } = keysForNew(lock);
    await rm(path, { force: true });
    const { revision, keys: count } = view;
    const records = async function* () {
      let done = 0;
      for await (const record of view.records(secrets)) {
        yield record;
        if (record.kind !== "key") continue;
        done += 1;
        progress({ done, of: count, note: `keys of revision ${revision}` });
      }
    };
    await writeSnapshotFile(path, { ...header, revision, keys: count, key: hint }, records(), keys, signal);
    return {
      keys: { header: keys.header.toString("base64"), content: keys.content.toString("base64") },
      revision,
      count,
    };
  };
  return await withView(store, signal, writeView, prefixes);
}

async function testRestore(
  { path, keys, argv, directory }: TryWork,
  signal: AbortSignal,
  progress: (progress: WorkProgress) => void,
): Promise<WorkResults["try"]> {
  const fileKeys = keysOf(keys);
  return await withScratchEngine({ argv, directory, signal }, async (target) => {
    const loaded = await loadSnapshot({
      path,
      unlock: () => fileKeys,
      target,
      signal,
      trial: true,
      progress: (done, of) => progress({ done, of, note: "keys" }),
    });
    const { count } = await target.data.range(allKeys, { countOnly: true, signal });
    return { keys: loaded.keys, hash: loaded.hash, count };
  });
}

function keysOf({ header, content }: PlainKeys): FileKeys {
  return { header: Buffer.from(header, "base64"), content: Buffer.from(content, "base64") };
}

/** Passes on the first and last progress, and others at most once per interval. */
function throttled(tell: (progress: WorkProgress) => void): (progress: WorkProgress) => void {
  let last = 0;
  return (progress) => {
    const now = performance.now();
    if (now - last < progressEveryMs && progress.done < progress.of) return;
    last = now;
    tell(progress);
  };
}
