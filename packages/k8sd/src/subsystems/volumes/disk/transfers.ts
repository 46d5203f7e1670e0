import type { Readable } from "node:stream";
import type { VolumeJobRequest, VolumeJobResponse } from "@k8sd/api-types";
import { AppError, errorText } from "@k8sd/lib/app-error.ts";
import { namesIn } from "@k8sd/lib/read-file.ts";
import { sleep } from "@k8sd/lib/wait.ts";
import type { Host } from "../../../core/host/host.ts";
import { checksumOf } from "./checksum.ts";
import { layoutOf } from "./layout.ts";
import { pack, unpack } from "./tar.ts";

export interface TransferDeps extends Pick<Host, "run"> {
  /** Reads the volume that another node has offered. */
  readonly fetch: (node: string, ticket: string, signal: AbortSignal) => Promise<AsyncIterable<Buffer>>;
}

interface Job {
  readonly home: string;
  readonly stop: AbortController;
  /** Ends the job when the control plane does not ask any more. */
  readonly abandoned: NodeJS.Timeout;
  readonly ended: Promise<VolumeJobResponse>;
  readonly bytes: () => number;
}

const abandonMs = 60_000;
/** A call waits this long for the end of its job. */
const reportMs = 1_000;
const syncMs = 3_600_000;

/** This node's part in copying a volume. The state is in memory: a move fails and is undone when k8sd restarts. */
export function createTransfers({ run, fetch }: TransferDeps, closing: AbortSignal) {
  const offers = new Map<string, string>();
  const jobs = new Map<string, Job>();

  async function work({ path, ticket, from }: VolumeJobRequest, count: (bytes: number) => void, signal: AbortSignal) {
    if (from === undefined) return { checksum: await checksumOf(path, count, signal) };
    if ((await namesIn(path)).length > 0) throw new AppError("conflict", `cannot copy to ${path}: it is not empty`);
    async function* counted(archive: AsyncIterable<Buffer>) {
      for await (const data of archive) {
        count(data.length);
        yield data;
      }
    }
    await unpack(counted(await fetch(from, ticket, signal)), path, signal);
    await run(["sync", "--file-system", path], { signal, timeoutMs: syncMs });
    return {};
  }

  function start(key: string, request: VolumeJobRequest): Job {
    const { home } = layoutOf(request.path);
    const stop = new AbortController();
    let bytes = 0;
    const count = (more: number): void => {
      bytes += more;
    };
    const ended = work(request, count, AbortSignal.any([stop.signal, closing])).then(
      (result) => ({ ...result, done: true, bytes }),
      (cause: unknown) => {
        // Not retryable, because the job keeps its outcome.
        throw new AppError("conflict", errorText(cause));
      },
    );
    const abandoned = setTimeout(() => {
      stop.abort();
      jobs.delete(key);
    }, abandonMs).unref();
    const job = { home, stop, abandoned, ended, bytes: () => bytes };
    jobs.set(key, job);
    return job;
  }

  return {
    offer(path: string, ticket: string): void {
      offers.set(ticket, layoutOf(path).path);
      setTimeout(() => offers.delete(ticket), abandonMs).unref();
    },

    archive(ticket: string): Readable {
      const path = offers.get(ticket);
      if (path === undefined) throw new AppError("not-found", "cannot send a volume: none is offered for this ticket");
      offers.delete(ticket);
      return pack(path, closing);
    },

    async job(request: VolumeJobRequest, signal: AbortSignal): Promise<VolumeJobResponse> {
      const key = JSON.stringify([request.path, request.ticket, request.from]);
      const job = jobs.get(key) ?? start(key, request);
      job.abandoned.refresh();
      return Promise.race([job.ended, sleep(reportMs, signal).then(() => ({ done: false, bytes: job.bytes() }))]);
    },

    /** Ends the work on a volume, before it is deleted. */
    async cancel(path: string): Promise<void> {
      const own = [...jobs.values()].filter(({ home }) => home === layoutOf(path).home);
      for (const { stop } of own) stop.abort();
      await Promise.allSettled(own.map(({ ended }) => ended));
    },
  };
}
