import { readFileSync } from "node:fs";
import {
  type ChannelCredentials,
  Client,
  type ClientDuplexStream,
  connectivityState,
  credentials,
  Metadata,
} from "@grpc/grpc-js";
import { urlHost } from "@k8sd/lib/address.ts";
import { AppError, errorCode } from "@k8sd/lib/app-error.ts";
import { isIp } from "@k8sd/lib/ip.ts";
import { sleep } from "@k8sd/lib/wait.ts";
import { type MessageFns, StatusRequest, StatusResponse } from "../gen/etcd.ts";
import { grpcStatus } from "../protocol/enums.ts";
import type { CallOptions } from "./datastore.ts";
import { isFromLearner, toAppError } from "./errors.ts";

export interface ClientTls {
  /** PEM; default: the authorities that Node.js trusts. */
  readonly ca?: string | Buffer;
  readonly cert?: string | Buffer;
  readonly key?: string | Buffer;
  /** A DNS name in the servers' certificates; an IP address cannot be a TLS server name. Default: localhost. */
  readonly serverName?: string;
}

export interface EtcdClientOptions {
  /** https://HOST:PORT, http://HOST:PORT or unix:///path. */
  readonly endpoints: readonly string[];
  /** More endpoints, used while those above do not answer. */
  readonly others?: () => readonly string[];
  readonly tls?: ClientTls;
  /** For calls without their own. Default 5 s, like kube-apiserver's health check, and more while the disk stalls. */
  readonly timeoutMs?: number;
}

export interface UnaryOptions extends CallOptions {
  /**
   * Without a timeout from the call or the client, the call outlasts a stall of the datastore's disk. A read may be sent again
   * for that; a write is sent once.
   */
  readonly patient?: "read" | "write";
}

/** Sends calls to an endpoint that answers. */
export interface Channel {
  unary<Q, A>(
    action: string,
    path: string,
    request: MessageFns<Q>,
    answer: MessageFns<A>,
    message: Q,
    o?: UnaryOptions,
  ): Promise<A>;
  duplex<Q, A>(path: string, request: MessageFns<Q>, answer: MessageFns<A>): ClientDuplexStream<Q, A>;
  close(): void;
}

const defaultTimeoutMs = 5_000;
/** Shorter than the default timeout of a command, so that its error names the datastore. */
const longestStallMs = 60_000;
/** A datastore reports its status from memory. */
const statusMs = 1_000;
/** After this time the first endpoint is preferred again. */
const fallbackMs = 10_000;
/** Pause before a request is repeated after an election. */
const electionMs = 200;

/** Short reconnect delays: the datastore is on this machine or one hop away, and restarts in less than a second. */
const channelOptions = {
  "grpc.initial_reconnect_backoff_ms": 100,
  "grpc.min_reconnect_backoff_ms": 100,
  "grpc.max_reconnect_backoff_ms": 1_000,
  "grpc.keepalive_time_ms": 10_000,
  "grpc.keepalive_timeout_ms": 5_000,
  "grpc.max_receive_message_length": -1,
  "grpc.max_send_message_length": -1,
  // The environment's proxy is for downloads.
  "grpc.enable_http_proxy": 0,
};

const encoder =
  <T>(fns: MessageFns<T>) =>
  (message: T): Buffer => {
    const bytes = fns.encode(message).finish();
    return Buffer.from(bytes.buffer, bytes.byteOffset, bytes.byteLength);
  };

export function openChannel(options: EtcdClientOptions): Channel {
  if (options.endpoints.length === 0) {
    throw new AppError("invalid", "cannot reach the datastore: no endpoints", { field: "endpoints" });
  }
  const clients = new Map<string, Client>();
  const [home = ""] = options.endpoints;
  let preferred = home;
  let movedAt = 0;
  let closed = false;
  const all = (): readonly string[] => [...new Set([...options.endpoints, ...(options.others?.() ?? [])])];

  function current(): Client {
    if (performance.now() - movedAt > fallbackMs || !all().includes(preferred)) preferred = home;
    const known = clients.get(preferred);
    if (known !== undefined) return known;
    const client = connect(preferred, options.tls);
    clients.set(preferred, client);
    return client;
  }

  function moveOn(from: Client): void {
    if (current() !== from) return;
    const endpoints = all();
    preferred = endpoints[(endpoints.indexOf(preferred) + 1) % endpoints.length] ?? home;
    movedAt = performance.now();
  }

  return {
    async unary(action, path, request, answer, message, call = {}) {
      call.signal?.throwIfAborted();
      const timeoutMs = call.timeoutMs ?? options.timeoutMs;
      const patient = timeoutMs === undefined ? call.patient : undefined;
      const deadline = Date.now() + (patient ? longestStallMs : (timeoutMs ?? defaultTimeoutMs));
      for (let tried = 1; ; tried++) {
        const client = current();
        using stall = patient && watchStall(client, call.signal);
        try {
          return await once(client, path, request, answer, message, deadline, stall?.signal ?? call.signal);
        } catch (failure) {
          const error = stall?.lateError() ?? failure;
          if (closed && !call.signal?.aborted) throw closedError(action, error);
          if (isLeaderChange(error) && Date.now() + electionMs < deadline) {
            await sleep(electionMs, call.signal ?? new AbortController().signal);
            continue;
          }
          const refused = isUnavailable(error);
          if (refused || isLate(error)) moveOn(client);
          // etcd ends a request after 7 s, also when its disk is only slow.
          if (refused && patient === "read" && stall?.isStalled() && Date.now() < deadline) continue;
          // Retried only when the first endpoint certainly did not execute the request, so that it cannot run twice.
          if (!(refused && neverExecuted(error) && tried < all().length)) throw toAppError(action, error);
        }
      }
    },
    duplex(path, request, answer) {
      const client = current();
      const decode = (bytes: Buffer) => answer.decode(bytes);
      const stream = client.makeBidiStreamRequest(path, encoder(request), decode, new Metadata());
      stream.on("error", (error) => {
        if (isUnavailable(error)) moveOn(client);
      });
      return stream;
    },
    close() {
      closed = true;
      for (const client of clients.values()) client.close();
    },
  };
}

function once<Q, A>(
  client: Client,
  path: string,
  request: MessageFns<Q>,
  answer: MessageFns<A>,
  message: Q,
  deadline: number,
  signal: AbortSignal | undefined,
): Promise<A> {
  return new Promise<A>((resolve, reject) => {
    const decode = (bytes: Buffer): A => answer.decode(bytes);
    const call = client.makeUnaryRequest(
      path,
      encoder(request),
      decode,
      message,
      new Metadata(),
      { deadline },
      (error, value) => {
        signal?.removeEventListener("abort", cancel);
        if (error || value === undefined) reject(error ?? new Error("empty answer"));
        else resolve(value);
      },
    );
    const cancel = () => call.cancel();
    signal?.addEventListener("abort", cancel, { once: true });
  });
}

/**
 * Ends a call after the default timeout, unless the endpoint is only stalled. Without a connection or a leader, waiting would
 * only delay the error.
 */
function watchStall(client: Client, caller: AbortSignal | undefined) {
  const begun = performance.now();
  const end = new AbortController();
  const forward = (): void => end.abort();
  let stalled = false;
  let late: Error | undefined;
  const timer = setInterval(async () => {
    stalled = await worksOnCalls(client);
    if (stalled || end.signal.aborted) return;
    const details = `Deadline exceeded after ${((performance.now() - begun) / 1000).toFixed(3)}s`;
    late = Object.assign(new Error(details), { code: grpcStatus.deadlineExceeded, details });
    end.abort();
  }, defaultTimeoutMs);
  caller?.addEventListener("abort", forward, { once: true });
  return {
    signal: end.signal,
    isStalled: (): boolean => stalled,
    /** The error of a call that this function has ended. */
    lateError: (): Error | undefined => late,
    [Symbol.dispose](): void {
      clearInterval(timer);
      caller?.removeEventListener("abort", forward);
    },
  };
}

async function worksOnCalls(client: Client): Promise<boolean> {
  const isConnected = (): boolean => client.getChannel().getConnectivityState(false) === connectivityState.READY;
  try {
    if (!isConnected()) return false;
    const path = "/etcdserverpb.Maintenance/Status";
    const { leader } = await once(client, path, StatusRequest, StatusResponse, {}, Date.now() + statusMs, undefined);
    return leader !== 0n;
  } catch (error) {
    // The disk may block the whole process. Keepalive pings close the connection to a machine that is gone.
    return isLate(error) && isConnected();
  }
}

function connect(endpoint: string, tls: ClientTls | undefined): Client {
  if (endpoint.startsWith("unix://")) {
    return new Client(endpoint.replace(/^unix:\/\//, "unix:"), credentials.createInsecure(), channelOptions);
  }
  if (!URL.canParse(endpoint)) {
    throw new AppError("invalid", `cannot reach the datastore: ${endpoint} is not a URL`, { field: "endpoints" });
  }
  const { protocol, host } = new URL(endpoint);
  if (protocol === "http:") return new Client(host, credentials.createInsecure(), channelOptions);
  const name = urlHost(endpoint);
  const serverName = tls?.serverName ?? (isIp(name) ? "localhost" : name);
  return new Client(host, secure(tls), { ...channelOptions, "grpc.ssl_target_name_override": serverName });
}

function secure(tls: ClientTls | undefined): ChannelCredentials {
  if (!tls) return credentials.createSsl();
  const pem = (text: string | Buffer | undefined) => (text === undefined ? null : Buffer.from(text));
  return credentials.createSsl(pem(tls.ca), pem(tls.key), pem(tls.cert));
}

/** Reads a client certificate's files once; a renewed certificate needs a new client. */
export function readClientTls(files: { ca: string; cert: string; key: string; serverName?: string }): ClientTls {
  return {
    ca: readFileSync(files.ca),
    cert: readFileSync(files.cert),
    key: readFileSync(files.key),
    ...(files.serverName === undefined ? {} : { serverName: files.serverName }),
  };
}

/** Retryable, because the caller gets a new connection: the datastore moves, or the client certificate was renewed. */
function closedError(action: string, cause: unknown): AppError {
  return new AppError("unavailable", `cannot ${action} the datastore: the connection is closed on this side`, {
    remedy: "try again",
    cause,
  });
}

function isUnavailable(error: unknown): boolean {
  return errorCode(error) === grpcStatus.unavailable || isFromLearner(error);
}

/** etcd gives this answer to requests that it has not executed. */
function isLeaderChange(error: unknown): boolean {
  return error instanceof Error && error.message.includes("etcdserver: leader changed");
}

/** The endpoint may hang or only be slow; the next call goes to another one. */
function isLate(error: unknown): boolean {
  return errorCode(error) === grpcStatus.deadlineExceeded;
}

function neverExecuted(error: unknown): boolean {
  const neverSent = /No connection established|ECONNREFUSED|ENOENT|ENOTFOUND|EHOSTUNREACH/;
  return isFromLearner(error) || (error instanceof Error && neverSent.test(error.message));
}
