import { type ClientRequest, request as httpRequest, type IncomingMessage } from "node:http";
import type { TLSSocket } from "node:tls";
import type {
  AdvanceRequest,
  Envelope,
  ListMembersResponse,
  MembershipResponse,
  ReserveRequest,
  ReserveResponse,
} from "@k8sd/api-types";
import { type EndpointName, type EndpointSpec, endpoints, type ResponseOf } from "@k8sd/api-types";
import { AppError, type ErrorKind } from "@k8sd/lib/app-error.ts";
import { sleep, withDeadline } from "@k8sd/lib/wait.ts";
import { allOf, type Targets } from "../ledger/member-addresses.ts";
import type { NodeKey } from "../node/key.ts";
import type { LocalNode } from "../node/record.ts";
import { createDialer, type DialOptions, unreachable } from "./dial.ts";

/** Calls the API of the cluster's control planes, of whichever one answers. */
export interface PeerClient {
  reserve(request: ReserveRequest, signal: AbortSignal): Promise<ReserveResponse>;
  advance(action: AdvanceRequest["action"], signal: AbortSignal): Promise<void>;
  members(signal: AbortSignal): Promise<ListMembersResponse>;
  /** The ledger's record of this node. */
  membership(signal: AbortSignal): Promise<MembershipResponse>;
  /** Reads an image archive from a byte on. */
  archive(id: string, from: number, signal: AbortSignal): Promise<AsyncIterable<Buffer>>;
  /** Calls any other endpoint. */
  ask<N extends EndpointName>(name: N, body: unknown, signal: AbortSignal): Promise<ResponseOf<N>>;
}

export interface PeerClientOptions extends DialOptions {
  /** How long to repeat a call that fails; longer when a control plane accepts it but answers late. */
  readonly retryForMs: number;
}

/** Long, because a control plane may wait for its datastore. */
const answerMs = 20_000;
/** After this time without data, a download has died. */
const stallMs = 30_000;
const retryMs = 300;
/** A control plane that accepts calls but answers late is overloaded, so waiting longer helps. */
const busyFactor = 4;
const maxAnswerBytes = 8 * 1024 * 1024;

export function createPeerClient(options: PeerClientOptions): PeerClient {
  const { retryForMs } = options;
  const addresses = allOf(options);

  const dialAny = createDialer(options);

  async function send<N extends EndpointName>(name: N, body: unknown, signal: AbortSignal): Promise<ResponseOf<N>> {
    const spec: EndpointSpec = endpoints[name];
    const tried = new Set<string>();
    let last: unknown;
    while (tried.size < addresses.length) {
      let reached: Awaited<ReturnType<typeof dialAny>>;
      try {
        reached = await dialAny(tried, signal);
      } catch (error) {
        throw last ?? error;
      }
      tried.add(reached.address);
      const deadline = withDeadline(signal, answerMs);
      try {
        const answer = await exchange(reached.socket, reached.address, spec, body, deadline);
        const parsed = spec.response.safeParse(answer);
        if (parsed.success) return parsed.data as ResponseOf<N>;
        throw new AppError(
          "unavailable",
          `cannot understand the answer of ${reached.address}: ${parsed.error.message}`,
        );
      } catch (error) {
        signal.throwIfAborted();
        // Another control plane may have a working datastore or network.
        if (error instanceof AppError && !error.retryable) throw error;
        last = error instanceof AppError ? error : lost(reached.address, error, deadline.aborted);
      } finally {
        reached.socket.destroy();
      }
    }
    throw last ?? unreachable(addresses, []);
  }

  async function sendWithRetries<N extends EndpointName>(name: N, body: unknown, signal: AbortSignal) {
    const begun = performance.now();
    for (;;) {
      try {
        return await send(name, body, signal);
      } catch (error) {
        if (!(error instanceof AppError) || !error.retryable) throw error;
        const limitMs = error.kind === "timeout" ? busyFactor * retryForMs : retryForMs;
        if (performance.now() - begun > limitMs) throw error;
      }
      await sleep(retryMs, signal);
    }
  }

  /** Asks one control plane after the other, because not all need to have the archive. */
  async function archive(id: string, from: number, signal: AbortSignal): Promise<AsyncIterable<Buffer>> {
    const tried = new Set<string>();
    let last: unknown;
    while (tried.size < addresses.length) {
      const { socket, address } = await dialAny(tried, signal).catch((error: unknown) => {
        throw last ?? error;
      });
      tried.add(address);
      try {
        return await download(socket, address, { path: endpoints.imageArchive.path.replace("{id}", id), from }, signal);
      } catch (error) {
        socket.destroy();
        signal.throwIfAborted();
        last = error;
      }
    }
    throw last ?? unreachable(addresses, []);
  }

  return {
    archive,
    reserve: (request, signal) => sendWithRetries("reserveMember", request, signal),
    advance: async (action, signal) => {
      await sendWithRetries("advanceMember", { action } satisfies AdvanceRequest, signal);
    },
    members: (signal) => sendWithRetries("listMembers", undefined, signal),
    membership: (signal) => sendWithRetries("ownMembership", undefined, signal),
    ask: sendWithRetries,
  };
}

/** Enough for the restart of a control plane, which takes seconds. */
const stepRetryForMs = 60_000;

/** Returns a client for the cluster that this node joined or is joining. */
export function peerClientOf(
  { spec, via }: LocalNode,
  { nodeKey }: { readonly nodeKey: NodeKey },
  more: Partial<Targets> & { readonly retryForMs?: number } = {},
): PeerClient {
  if (via === undefined) throw new AppError("internal", "cannot ask the cluster: this node founded it");
  const { addresses = via.addresses, fallbacks = via.fallbacks ?? [], retryForMs = stepRetryForMs } = more;
  const identity = nodeKey.certificate(spec.name);
  return createPeerClient({ addresses, fallbacks, fingerprint: via.fingerprint, identity, retryForMs });
}

function lost(address: string, error: unknown, slow: boolean): AppError {
  return new AppError(slow ? "timeout" : "unavailable", `cannot get an answer from ${address}`, {
    cause: error,
    retryable: true,
  });
}

async function exchange(
  socket: TLSSocket,
  address: string,
  spec: EndpointSpec,
  body: unknown,
  signal: AbortSignal,
): Promise<unknown> {
  const payload = body === undefined ? "" : JSON.stringify(body);
  const headers = { host: address, "content-type": "application/json", "content-length": Buffer.byteLength(payload) };
  const request = httpRequest({
    createConnection: () => socket,
    method: spec.method,
    path: spec.path,
    headers,
    signal,
  });
  return payloadOf(await responseTo(request, payload));
}

/** @throws the control plane's refusal */
async function download(
  socket: TLSSocket,
  address: string,
  { path, from }: { readonly path: string; readonly from: number },
  signal: AbortSignal,
): Promise<AsyncIterable<Buffer>> {
  socket.setTimeout(stallMs, () => socket.destroy(new Error(`${address} sent nothing for ${stallMs / 1000} s`)));
  const headers = { host: address, range: `bytes=${from}-`, connection: "close" };
  const response = await responseTo(httpRequest({ createConnection: () => socket, path, headers, signal }), "");
  if (response.headers["content-type"] === "application/octet-stream") return response;
  await payloadOf(response);
  throw new AppError("unavailable", `cannot understand the answer of ${address}: it is not a file`);
}

function responseTo(request: ClientRequest, payload: string): Promise<IncomingMessage> {
  const { promise, resolve, reject } = Promise.withResolvers<IncomingMessage>();
  request.on("error", reject);
  request.on("response", resolve);
  request.end(payload);
  return promise;
}

function payloadOf(response: IncomingMessage): Promise<unknown> {
  const { promise, resolve, reject } = Promise.withResolvers<unknown>();
  const parts: Buffer[] = [];
  let size = 0;
  response.on("data", (part: Buffer) => {
    size += part.length;
    if (size > maxAnswerBytes) response.destroy(new Error("the answer is too long"));
    else parts.push(part);
  });
  response.on("error", reject);
  response.on("end", () => {
    try {
      const envelope = JSON.parse(Buffer.concat(parts).toString("utf8")) as Envelope;
      const kind = response.headers["x-error-kind"];
      if (envelope.type === "error") reject(refused(envelope.error, response.statusCode ?? 0, kind));
      else resolve(envelope.metadata);
    } catch (error) {
      reject(error);
    }
  });
  return promise;
}

const kinds: readonly string[] = [
  "invalid",
  "not-found",
  "conflict",
  "unauthorized",
  "forbidden",
  "unavailable",
  "timeout",
] satisfies ErrorKind[];

/** Converts an error answer. Keeps the control plane's message. */
function refused(message: string, status: number, kind: string | string[] | undefined): AppError {
  const known = typeof kind === "string" && kinds.includes(kind) ? (kind as ErrorKind) : undefined;
  return new AppError(known ?? (status === 503 ? "unavailable" : "internal"), message);
}
