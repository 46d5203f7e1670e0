import type { IncomingMessage } from "node:http";
import { Agent, type RequestOptions, request } from "node:https";
import { type ConnectionOptions, createSecureContext, type SecureContext } from "node:tls";
import { AppError } from "@k8sd/lib/app-error.ts";
import { withDeadline } from "@k8sd/lib/wait.ts";
import { requestError, statusError } from "./kube-error.ts";
import type { KubeconfigContent } from "./kubeconfig.ts";

export interface ApiRequest {
  /** Completes "cannot …" in errors: "read Node n1". */
  readonly what: string;
  /** Default: JSON. */
  readonly accept?: string;
  readonly method: "GET" | "POST" | "PUT" | "PATCH" | "DELETE";
  /** Absolute, including the query. */
  readonly path: string;
  readonly body?: unknown;
  readonly contentType?: string;
  readonly signal: AbortSignal;
  readonly deadlineMs: number;
  /** True for an answer that lasts: the deadline is for the time without any data. */
  readonly isStream?: true;
}

export interface Transport {
  /** @returns the body of a successful answer; throws for any other status */
  text(request: ApiRequest): Promise<string>;
  /** @returns the lines of a successful answer as they arrive */
  lines(request: Omit<ApiRequest, "isStream">): AsyncGenerator<string>;
  close(): void;
}

/** Enough for a list of 10,000 objects, and bounded to protect the daemon's memory. */
const maxAnswerBytes = 128 * 1024 * 1024;
const maxErrorBytes = 64 * 1024;

/** HTTPS with a kubeconfig's client certificate, over persistent connections. */
export function createTransport(config: KubeconfigContent): Transport {
  const base = new URL(config.server);
  const agent = new Agent({ keepAlive: true });
  const { certificateAuthority: ca, certificate: cert, key } = config;
  /** Without it, each connection would parse the certificates and the key again. */
  let secureContext: SecureContext | undefined;

  function send(call: ApiRequest, signal: AbortSignal, mayRepeat: boolean): Promise<IncomingMessage> {
    const body = call.body === undefined ? undefined : JSON.stringify(call.body);
    return new Promise<IncomingMessage>((resolve, reject) => {
      secureContext ??= createSecureContext({ ca, cert, key, minVersion: "TLSv1.2" });
      const options: RequestOptions & Pick<ConnectionOptions, "secureContext"> = {
        agent,
        secureContext,
        ...(config.serverName === undefined ? {} : { servername: config.serverName }),
        method: call.method,
        signal,
        headers: {
          accept: call.accept ?? "application/json",
          ...(body === undefined ? {} : { "content-type": call.contentType ?? "application/json" }),
          ...(body === undefined ? {} : { "content-length": Buffer.byteLength(body) }),
        },
      };
      const outgoing = request(new URL(call.path, base), options);
      let hasResponse = false;
      outgoing.on("error", (error) => {
        // The reader of the response gets the error.
        if (hasResponse) return;
        // The server closed an idle connection just when it was reused. Only reads are safe to repeat.
        if (mayRepeat && outgoing.reusedSocket && !signal.aborted) resolve(send(call, signal, false));
        else reject(error);
      });
      if (call.isStream) {
        outgoing.setTimeout(call.deadlineMs, () => outgoing.destroy(new Error("the Kubernetes API is silent")));
      }
      outgoing.once("response", (response) => {
        hasResponse = true;
        resolve(response);
      });
      outgoing.end(body);
    });
  }

  async function open(call: ApiRequest, signal: AbortSignal): Promise<IncomingMessage> {
    const answer = await send(call, signal, call.method === "GET");
    const code = answer.statusCode ?? 0;
    if (code >= 200 && code < 300) return answer;
    const text = await readText(answer, maxErrorBytes);
    throw statusError(call.what, code, parseJson(text) ?? { message: withoutPassedChecks(text).slice(0, 1000) });
  }

  async function guarded<T>(call: ApiRequest, run: (signal: AbortSignal) => Promise<T>): Promise<T> {
    const deadline = withDeadline(call.signal, call.deadlineMs);
    try {
      deadline.throwIfAborted();
      return await run(deadline);
    } catch (cause) {
      throw requestError(call.what, cause, call.signal, deadline);
    }
  }

  return {
    text: (call) => guarded(call, async (signal) => readText(await open(call, signal), maxAnswerBytes)),

    async *lines(call) {
      try {
        yield* linesOf(await open({ ...call, isStream: true }, call.signal));
      } catch (cause) {
        throw requestError(call.what, cause, call.signal, call.signal);
      }
    },

    close: () => agent.destroy(),
  };
}

/** /readyz lists dozens of checks that passed, which would hide the others. */
const withoutPassedChecks = (text: string): string => text.replaceAll(/^\[\+\].*\n/gm, "");

/** @returns undefined for invalid JSON */
export function parseJson(text: string): unknown {
  try {
    return JSON.parse(text);
  } catch {
    return undefined;
  }
}

async function readText(answer: IncomingMessage, limit: number): Promise<string> {
  const chunks: Buffer[] = [];
  let size = 0;
  for await (const chunk of answer as AsyncIterable<Buffer>) {
    size += chunk.length;
    if (size > limit) throw tooLarge(limit);
    chunks.push(chunk);
  }
  return Buffer.concat(chunks).toString("utf8");
}

async function* linesOf(answer: IncomingMessage): AsyncGenerator<string> {
  const decoder = new TextDecoder();
  let rest = "";
  for await (const chunk of answer as AsyncIterable<Buffer>) {
    const lines = (rest + decoder.decode(chunk, { stream: true })).split("\n");
    rest = lines.pop() ?? "";
    if (rest.length > maxAnswerBytes) throw tooLarge(maxAnswerBytes);
    yield* lines;
  }
}

function tooLarge(limit: number): AppError {
  return new AppError("internal", `cannot read the Kubernetes API: its answer is larger than ${limit} bytes`);
}
