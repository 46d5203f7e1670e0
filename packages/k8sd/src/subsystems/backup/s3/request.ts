import { createHash } from "node:crypto";
import { type IncomingHttpHeaders, type IncomingMessage, request as requestHttp } from "node:http";
import { request as requestHttps } from "node:https";
import type { Readable } from "node:stream";
import { pipeline } from "node:stream/promises";
import { AppError, errorText } from "@k8sd/lib/app-error.ts";
import { sleep } from "@k8sd/lib/wait.ts";
import { type S3Credentials, type S3Request, signed } from "./sign.ts";
import { parseError } from "./xml.ts";

export interface S3Options {
  /** https://HOST[:PORT]. The bucket is the first part of the path. */
  readonly url: string;
  readonly bucket: string;
  /** Prefix of all objects: empty, or with a slash at its end. */
  readonly prefix: string;
  readonly region: string;
  readonly credentials: S3Credentials;
  /** PEM; default: the system's authorities. */
  readonly ca?: string;
}

export interface S3Deps {
  readonly now: () => number;
  /** Delays in milliseconds before the retries of a transient error. */
  readonly pauses?: readonly number[];
  /** Time without any data after which a connection counts as broken. */
  readonly silentMs?: number;
  /** Size of the parts of an upload; smaller files take one request. */
  readonly partBytes?: number;
}

export interface S3Body {
  readonly bytes: number;
  /** SHA-256, hexadecimal: part of the signature. */
  readonly hash: string;
  /** MD5 in base64. Buckets with Object Lock accept no object without a checksum, and every store knows this one. */
  readonly md5: string;
  /** Each attempt opens a new stream. */
  stream(): NodeJS.ReadableStream;
}

export interface S3Call extends Pick<S3Request, "method"> {
  /** The purpose, as the end of "cannot …". */
  readonly what: string;
  readonly key?: string;
  readonly query?: Readonly<Record<string, string>>;
  readonly headers?: Readonly<Record<string, string>>;
  readonly body?: S3Body;
  readonly maxBytes?: number;
}

export interface S3Answer {
  readonly status: number;
  readonly headers: IncomingHttpHeaders;
  readonly content: Buffer;
}

export interface S3Caller {
  /** Retries transient errors, as often as there are delays. */
  call(asked: S3Call, signal: AbortSignal): Promise<S3Answer>;
  /** Sends one request without retries; `use` receives the response as a stream. Transient errors are retryable. */
  stream(
    asked: S3Call,
    signal: AbortSignal,
    use: (content: Readable, answer: Omit<S3Answer, "content">) => Promise<void>,
  ): Promise<void>;
  /** Waits before the next attempt. Throws an error that is not transient, or when no attempt is left. */
  pause(error: unknown, attempt: number, signal: AbortSignal): Promise<void>;
}

/** Together long enough for a restart of the store, and short enough for a person who waits. */
const defaultPauses = [500, 1_000, 2_000, 4_000, 8_000];
const defaultSilentMs = 60_000;
const maxAnswerBytes = 4 * 1024 * 1024;
/** S3 error codes that are transient, whatever their status code. */
const transientCodes = ["SlowDown", "RequestTimeout", "InternalError", "ServiceUnavailable", "OperationAborted"];

export function createS3Caller(options: S3Options, deps: S3Deps): S3Caller {
  const { now, pauses = defaultPauses, silentMs = defaultSilentMs } = deps;
  const url = new URL(options.url);

  async function stream(...[asked, signal, use]: Parameters<S3Caller["stream"]>): Promise<void> {
    try {
      const answer = await send(asked, signal);
      const { statusCode: status = 0, headers } = answer;
      if (status < 200 || status >= 300) throw await responseError(asked, status, await contentOf(answer));
      await use(answer, { status, headers });
    } catch (error) {
      signal.throwIfAborted();
      if (error instanceof AppError) throw error;
      throw unreachable(asked, error);
    }
  }

  function unreachable({ what }: S3Call, cause: unknown): AppError {
    const { code = "" } = cause as NodeJS.ErrnoException;
    if (/^E(NOSPC|DQUOT|IO|ROFS|FBIG|ACCES)$/.test(code)) {
      return new AppError("conflict", `cannot ${what}: ${errorText(cause)}`, {
        cause,
        remedy: "Free disk space on this node.",
      });
    }
    // Retries do not help with a wrong host name or certificate.
    const lasting = code === "ENOTFOUND" || /CERT|^ERR_TLS|^ERR_SSL|EPROTO/.test(code);
    return new AppError("unavailable", `cannot ${what}: ${url.origin} does not answer: ${errorText(cause)}`, {
      cause,
      retryable: !lasting,
      remedy: "Check the address of the store, and that this node reaches it.",
    });
  }

  async function send(asked: S3Call, signal: AbortSignal): Promise<IncomingMessage> {
    const { method, key, query = {}, body } = asked;
    const checksum = method === "PUT" && body !== undefined ? { "content-md5": body.md5 } : {};
    const headers = { ...asked.headers, ...checksum };
    const path = `/${options.bucket}${key === undefined ? "" : `/${key}`}`;
    const bodyHash = body?.hash ?? sha256("");
    const request: S3Request = { method, host: url.host, path, query, headers, bodyHash };
    const sent = await signed(request, options.credentials, options.region, new Date(now()));
    const length = body === undefined ? {} : { "content-length": String(body.bytes) };
    const make = url.protocol === "https:" ? requestHttps : requestHttp;
    const outgoing = make({
      host: url.hostname.replace(/^\[|\]$/g, ""),
      port: url.port || (url.protocol === "https:" ? 443 : 80),
      method,
      path: sent.path,
      headers: { ...sent.headers, ...length },
      signal,
      timeout: silentMs,
      ...(options.ca === undefined ? {} : { ca: options.ca }),
    });
    outgoing.on("timeout", () => outgoing.destroy(new Error(`silent for ${silentMs / 1000} s`)));
    const answered = new Promise<IncomingMessage>((resolve, reject) => {
      outgoing.once("response", resolve).once("error", reject);
    });
    // For errors after the response, which would otherwise be thrown.
    outgoing.on("error", () => {});
    if (body === undefined) outgoing.end();
    else {
      // A store that refuses the request may answer before the body is sent.
      pipeline(body.stream(), outgoing).catch((error: unknown) => outgoing.destroy(error as Error));
    }
    return answered;
  }

  async function pause(error: unknown, attempt: number, signal: AbortSignal): Promise<void> {
    signal.throwIfAborted();
    const wait = pauses[attempt];
    if (wait === undefined || !(error instanceof AppError && error.retryable)) throw error;
    await sleep(wait, signal);
  }

  return {
    stream,
    pause,
    call: async (asked, signal) => {
      for (let attempt = 0; ; attempt++) {
        try {
          const answer: { value?: S3Answer } = {};
          await stream(asked, signal, async (incoming, head) => {
            answer.value = { ...head, content: await contentOf(incoming, asked.maxBytes) };
          });
          return answer.value as S3Answer;
        } catch (error) {
          await pause(error, attempt, signal);
        }
      }
    },
  };
}

/** The error for a response that is not successful. */
export async function responseError(
  { what, key }: Pick<S3Call, "what" | "key">,
  status: number,
  body: Buffer,
): Promise<AppError> {
  const { code = `status ${status}`, message } = await parseError(body);
  const text = `cannot ${what}: the store answered ${code}${message === undefined ? "" : `: ${message}`}`;
  // A missing feature of the store; there is no error code for it.
  if (status === 501) return new AppError("invalid", text, { remedy: "Use a store that supports this request." });
  if (transientCodes.includes(code) || status >= 500 || status === 429 || status === 408) {
    return new AppError("unavailable", text, { remedy: "Try again when the store is healthy." });
  }
  if (code === "InvalidObjectState") {
    return new AppError("conflict", text, { remedy: "Restore the object from the store's archive first." });
  }
  if (status === 403 || status === 401) {
    return new AppError("forbidden", text, { remedy: "Check the access key, its rights, and this node's clock." });
  }
  if (status === 404) {
    const bucket = key === undefined || code === "NoSuchBucket";
    const remedy = bucket ? "Check the name of the bucket." : "List the snapshots with 'k8s snapshot list'.";
    return new AppError("not-found", text, { remedy });
  }
  return new AppError("invalid", text);
}

async function contentOf(answer: AsyncIterable<Buffer>, maxBytes = maxAnswerBytes): Promise<Buffer> {
  const parts: Buffer[] = [];
  let size = 0;
  for await (const part of answer) {
    parts.push(part);
    size += part.length;
    if (size > maxBytes) throw new Error(`it answers with more than ${maxBytes} bytes`);
  }
  return Buffer.concat(parts);
}

export function sha256(content: string | Buffer): string {
  return createHash("sha256").update(content).digest("hex");
}
