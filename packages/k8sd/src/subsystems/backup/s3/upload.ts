import { createHash } from "node:crypto";
import { createReadStream } from "node:fs";
import { stat } from "node:fs/promises";
import { addAbortSignal, Readable } from "node:stream";
import { AppError, isKind } from "@k8sd/lib/app-error.ts";
import { responseError, type S3Body, type S3Call, type S3Caller, sha256 } from "./request.ts";
import { completionOf, parseUploadId, parseUploads } from "./xml.ts";

/** A retry repeats at most this much. */
const defaultPartBytes = 16 * 1024 ** 2;
/** S3's limit. The size of an object has none here, because it differs between stores and grows. */
const maxParts = 10_000;
/** Time to abort an upload, also after the caller's deadline. */
const abandonMs = 15_000;
/** Metadata of an object: the size of the uploaded file. */
export const bytesHeader = "x-amz-meta-bytes";

export type TransferProgress = (done: number, of: number) => void;

export interface Uploads {
  /** Uploads the whole file or nothing. */
  file(key: string, path: string, signal: AbortSignal, progress?: TransferProgress): Promise<void>;
  /** Aborts all unfinished uploads of this key. */
  abandon(key: string, signal: AbortSignal): Promise<void>;
}

interface Part {
  readonly number: number;
  readonly from: number;
  readonly bytes: number;
}

const what = "upload the snapshot";

export function createUploads(
  { call, pause }: S3Caller,
  { partBytes = defaultPartBytes }: { readonly partBytes?: number },
): Uploads {
  async function end(key: string, uploadId: string, signal: AbortSignal): Promise<void> {
    await call({ what: "abort an upload", method: "DELETE", key, query: { uploadId } }, signal).catch(
      (error: unknown) => {
        // The upload has ended already.
        if (!isKind(error, "not-found")) throw error;
      },
    );
  }

  async function inParts(
    { key, path, size }: { readonly key: string; readonly path: string; readonly size: number },
    signal: AbortSignal,
    progress: TransferProgress,
  ): Promise<void> {
    const headers = { [bytesHeader]: String(size) };
    const begun = await call({ what, method: "POST", key, query: { uploads: "" }, headers }, signal);
    const uploadId = await parseUploadId(begun.content);
    if (uploadId === undefined) throw new AppError("internal", `cannot ${what}: the store returned no upload ID`);
    try {
      const tags: string[] = [];
      for (const part of partsOf(size, partBytes)) {
        const { number, from, bytes } = part;
        const query = { partNumber: String(number), uploadId };
        const body = await bodyOf(path, from, bytes, signal);
        const { headers: answered } = await call({ what, method: "PUT", key, query, body }, signal);
        tags.push(answered.etag ?? "");
        progress(from + bytes, size);
      }
      await complete(key, uploadId, { size, tags }, signal);
    } catch (error) {
      await end(key, uploadId, AbortSignal.timeout(abandonMs)).catch(() => {
        // The original error matters more; undoing the save aborts the upload again.
      });
      signal.throwIfAborted();
      throw error;
    }
  }

  async function complete(
    key: string,
    uploadId: string,
    { size, tags }: { readonly size: number; readonly tags: readonly string[] },
    signal: AbortSignal,
  ): Promise<void> {
    const asked: S3Call = { what, method: "POST", key, query: { uploadId }, body: textBody(await completionOf(tags)) };
    for (let attempt = 0; ; attempt++) {
      try {
        const { content } = await call(asked, signal);
        // The status is sent before the parts are assembled, so an error may arrive with status 200.
        if (content.includes("<Error>")) throw await responseError(asked, 500, content);
        return;
      } catch (error) {
        // An earlier attempt may have succeeded while its response was lost.
        const gone = isKind(error, "not-found");
        if (gone && (await sizeOf(key, signal)) === size) return;
        await pause(error, attempt, signal);
      }
    }
  }

  async function sizeOf(key: string, signal: AbortSignal): Promise<number | undefined> {
    try {
      const headers = { range: "bytes=0-0" };
      const answer = await call({ what, method: "GET", key, headers }, signal);
      return totalOf(answer.headers["content-range"]);
    } catch {
      signal.throwIfAborted();
      return undefined;
    }
  }

  return {
    file: async (key, path, signal, progress = () => {}) => {
      const { size } = await stat(path);
      if (size > partBytes) return inParts({ key, path, size }, signal, progress);
      const headers = { [bytesHeader]: String(size) };
      await call({ what, method: "PUT", key, headers, body: await bodyOf(path, 0, size, signal) }, signal);
      progress(size, size);
    },

    abandon: async (key, signal) => {
      const asked = { what: "look for uploads", method: "GET", query: { uploads: "", prefix: key } } as const;
      const { content } = await call(asked, signal);
      for (const upload of await parseUploads(content)) {
        if (upload.key === key) await end(key, upload.id, signal);
      }
    },
  };
}

/** Splits a file into equal parts; only the last one may be smaller. */
export function partsOf(size: number, least: number): readonly Part[] {
  const each = Math.max(1, Math.ceil(size / maxParts / least)) * least;
  return Array.from({ length: Math.ceil(size / each) }, (_, index) => ({
    number: index + 1,
    from: index * each,
    bytes: Math.min(each, size - index * each),
  }));
}

/** The total size in a Content-Range header. */
export function totalOf(contentRange: string | undefined): number | undefined {
  const [, total] = /\/(\d+)$/.exec(contentRange ?? "") ?? [];
  return total === undefined ? undefined : Number(total);
}

async function bodyOf(path: string, from: number, bytes: number, signal: AbortSignal): Promise<S3Body> {
  const range = { start: from, end: from + bytes - 1 };
  const stream = () => (bytes === 0 ? Readable.from([]) : createReadStream(path, range));
  const [hash, md5] = [createHash("sha256"), createHash("md5")];
  for await (const piece of addAbortSignal(signal, stream())) {
    hash.update(piece);
    md5.update(piece);
  }
  return { bytes, hash: hash.digest("hex"), md5: md5.digest("base64"), stream };
}

export function textBody(text: string): S3Body {
  const bytes = Buffer.from(text, "utf8");
  const md5 = createHash("md5").update(bytes).digest("base64");
  return { bytes: bytes.length, hash: sha256(bytes), md5, stream: () => Readable.from([bytes]) };
}
