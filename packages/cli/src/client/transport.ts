import type { IncomingMessage } from "node:http";
import type { Method } from "@k8sd/api-types";
import { LostConnectionError, ServerError, UnreachableError } from "./errors.ts";

export interface TransportRequest {
  readonly method: Method;
  readonly path: string;
  readonly body?: unknown;
  readonly headers?: Readonly<Record<string, string>>;
  readonly signal: AbortSignal;
}

/** Far more than any answer of the daemon. */
const maxAnswerBytes = 16 * 1024 * 1024;

/**
 * Loads node:http on demand. An `import` would read all exports, and the WebSocket client among them takes longer to load
 * than a whole call.
 */
export function loadHttp(): typeof import("node:http") {
  return process.getBuiltinModule("node:http");
}

/** Sends a request over the Unix socket. Resolves when the headers of the answer have arrived. */
export function send(socketPath: string, request: TransportRequest): Promise<IncomingMessage> {
  const { request: httpRequest } = loadHttp();
  const { connect } = process.getBuiltinModule("node:net");
  const body = request.body === undefined ? undefined : JSON.stringify(request.body);
  return new Promise((resolve, reject) => {
    const outgoing = httpRequest({
      // Bypasses the HTTP agent, which would keep the connection open after the request.
      createConnection: () => connect(socketPath),
      method: request.method,
      path: request.path,
      signal: request.signal,
      headers: {
        host: "control.socket",
        ...(body === undefined
          ? {}
          : { "content-type": "application/json", "content-length": String(Buffer.byteLength(body)) }),
        ...request.headers,
      },
    });
    outgoing.on("response", resolve);
    outgoing.on("error", (error) =>
      reject(request.signal.aborted ? request.signal.reason : toClientError(error, socketPath)),
    );
    outgoing.end(body);
  });
}

function toClientError(error: Error, socketPath: string): Error {
  const code = "code" in error ? error.code : undefined;
  if (code === "ENOENT" || code === "ECONNREFUSED") {
    const reason = code === "ENOENT" ? "no such file or directory" : "connection refused";
    return new UnreachableError(socketPath, reason, { cause: error });
  }
  if (code === "ECONNRESET" || code === "EPIPE") {
    return new LostConnectionError("k8sd closed the connection before it answered", { cause: error });
  }
  return error;
}

/** Decodes the answer's text as it arrives. */
export async function* pieces(answer: IncomingMessage, signal: AbortSignal): AsyncGenerator<string> {
  const decoder = new TextDecoder();
  try {
    for await (const chunk of answer) yield decoder.decode(chunk, { stream: true });
  } catch (error) {
    signal.throwIfAborted();
    throw new LostConnectionError("k8sd closed the connection in the middle of its answer", { cause: error });
  }
}

export async function readText(answer: IncomingMessage, signal: AbortSignal): Promise<string> {
  let text = "";
  for await (const piece of pieces(answer, signal)) {
    text += piece;
    if (text.length > maxAnswerBytes) {
      answer.destroy();
      throw new Error(`the answer of k8sd is larger than ${maxAnswerBytes} bytes`);
    }
  }
  return text;
}

/** Returns the payload of an answer. @throws ServerError when the daemon returned an error */
export function openEnvelope(text: string, status: number): unknown {
  const envelope = parse(text, status);
  if (envelope.type === "error" || status >= 400) {
    const code = typeof envelope.error_code === "number" && envelope.error_code !== 0 ? envelope.error_code : status;
    throw new ServerError(code, typeof envelope.error === "string" ? envelope.error : `HTTP status ${status}`);
  }
  return envelope.metadata;
}

interface LooseEnvelope {
  readonly type?: unknown;
  readonly error_code?: unknown;
  readonly error?: unknown;
  readonly metadata?: unknown;
}

function parse(text: string, status: number): LooseEnvelope {
  try {
    const value: unknown = JSON.parse(text);
    if (typeof value === "object" && value !== null) return value;
  } catch {
    // Reported below, like JSON that is not an object.
  }
  throw new ServerError(status, `the answer with HTTP status ${status} is not from k8sd's API`);
}
