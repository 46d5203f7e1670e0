import { randomUUID } from "node:crypto";
import { openAsBlob } from "node:fs";
import type { IncomingMessage, RequestListener, ServerResponse } from "node:http";
import { getRequestListener } from "@hono/node-server";
import { failure, type Method, success } from "@k8sd/api-types";
import { type Context, Hono } from "hono";
import type { Logger } from "pino";
import type { OperationRun } from "../operations/runner.ts";
import { bodyLimit, callerOf, checkAccess, type Transport, type Trust, trustIn } from "./access.ts";
import { decode, readBody } from "./body.ts";
import type { Endpoint, RequestContext } from "./endpoint.ts";
import { type FailureRule, HttpError, toAnswer } from "./errors.ts";
import { eventStream, eventStreamType } from "./event-stream.ts";
import type { Gatekeeper } from "./gatekeeper.ts";
import { toJson } from "./json.ts";
import type { RequestMetrics } from "./request-metrics.ts";

export interface HttpAppOptions {
  /** Deadline of handlers, except for operations. Default: one minute. */
  readonly requestTimeoutMs?: number;
}

export interface HttpAppDeps {
  readonly rows: readonly Endpoint[];
  readonly gatekeeper: Gatekeeper;
  readonly log: Logger;
  /** Aborted when the daemon begins to stop. All later requests are refused. */
  readonly closing: AbortSignal;
  readonly now: () => number;
  readonly requests: RequestMetrics;
}

type Env = { Bindings: { incoming: IncomingMessage; outgoing: ServerResponse; transport: Transport } };

const methods: readonly string[] = ["GET", "PUT", "POST", "DELETE", "PATCH"] satisfies Method[];

/** Serves the table of endpoints. Returns a request listener for each transport. */
export function createHttpApp(
  options: HttpAppOptions,
  deps: HttpAppDeps,
): { listener(transport: Transport): RequestListener } {
  const { gatekeeper, log } = deps;
  const requestTimeoutMs = options.requestTimeoutMs ?? 60_000;
  // Paths are matched as sent, neither decoded nor normalized.
  const app = new Hono<Env>({ getPath: (_request, bindings) => rawPath(bindings?.env?.incoming.url) });
  for (const [path, rows] of byPath(deps.rows)) {
    const beforeInit = rows.some((row) => row.beforeInit);
    app.all(path.replace("{id}", ":id"), (c) => answer(c, rows, (requestId) => serve(c, rows, beforeInit, requestId)));
  }
  app.notFound((c) => answer(c, [], () => Promise.reject(new HttpError(404))));

  /** The contract's order of checks: shutdown, initialised, authentication, method, trust and access rule, handler. */
  async function serve(
    c: Context<Env>,
    rows: readonly Endpoint[],
    beforeInit: boolean,
    requestId: string,
  ): Promise<Response> {
    const { incoming, transport } = c.env;
    const method = incoming.method ?? "";
    if (deps.closing.aborted) throw new HttpError(503, "Daemon is shutting down");
    if (!methods.includes(method)) throw new HttpError(404, `Method '${method}' not found`);
    const row = rows.find((candidate) => candidate.method === method);
    refuseBeforeInit(row?.beforeInit ?? beforeInit);
    const trust = authenticate(incoming, transport);
    if (row === undefined) throw new HttpError(501);
    const signal = AbortSignal.any([c.req.raw.signal, deps.closing, AbortSignal.timeout(requestTimeoutMs)]);
    await checkAccess(row.access, { trust, incoming }, gatekeeper, signal);
    const caller = callerOf(row.access, incoming, transport);
    const ctx = { requestId, caller, signal, log: log.child({ requestId }), id: c.req.param("id") ?? "" };
    return respond(c, row, ctx, () => readBody(incoming, bodyLimit(row.access, trust)));
  }

  function refuseBeforeInit(allowed: boolean): void {
    const status = gatekeeper.databaseStatus();
    if (!allowed && status !== "Database is online") throw new HttpError(503, status);
  }

  function authenticate(incoming: IncomingMessage, transport: Transport): Trust {
    try {
      return trustIn(incoming, transport, gatekeeper, deps.now());
    } catch (error) {
      log.error({ err: error }, "Cannot authenticate a caller");
      throw new HttpError(403, "Failed to authenticate request: the certificates of the members cannot be read");
    }
  }

  async function respond(
    c: Context<Env>,
    row: Endpoint,
    ctx: RequestContext,
    read: () => Promise<string>,
  ): Promise<Response> {
    if ("raw" in row) {
      const { status, body } = await row.raw(ctx, await read());
      return json(body, status);
    }
    if ("file" in row) return fileAnswer(await row.file(ctx), c.env.incoming.headers.range);
    if ("text" in row) return new Response(await row.text(ctx), { headers: { "Content-Type": row.type } });
    const request = row.request && decode(row.request, await read(), row.strict, row.unreadable);
    const streaming = c.env.incoming.headers.accept?.includes(eventStreamType) ?? false;
    const envelopeOf = (run: OperationRun<unknown>) =>
      run.result.then(success, (error: unknown) => failed(error, ctx.requestId, row.failure, request).envelope);
    try {
      if ("start" in row) {
        const run = row.start(ctx, request);
        if (streaming) return stream(run, envelopeOf);
        return json(success(await run.result));
      }
      if (streaming && row.follow !== undefined) return stream(row.follow(ctx), envelopeOf);
      return json(success(await row.handle(ctx, request)));
    } catch (error) {
      return failed(error, ctx.requestId, row.failure, request).response();
    }
  }

  function failed(error: unknown, requestId: string, rule?: FailureRule, request?: unknown) {
    const { status, message, kind, unexpected } = toAnswer(error, requestId, rule, request);
    if (unexpected) log.error({ err: error, requestId }, "Unexpected error");
    const envelope = failure(status, message);
    const headers = { "X-Content-Type-Options": "nosniff", "X-Error-Kind": kind };
    return { envelope, response: () => json(envelope, status, headers) };
  }

  /** @param rows of the path */
  async function answer(
    c: Context<Env>,
    rows: readonly Endpoint[],
    work: (requestId: string) => Promise<Response>,
  ): Promise<Response> {
    const began = performance.now();
    const requestId = requestIdOf(c.env.incoming);
    const response = await work(requestId).catch((error: unknown) => failed(error, requestId).response());
    response.headers.set("X-Request-Id", requestId);
    const { method = "", url } = c.env.incoming;
    const { status } = response;
    const ms = performance.now() - began;
    const row = rows.find((each) => each.method === method);
    deps.requests.count({ method: row?.method ?? "other", path: row?.path ?? "unknown", status, ms });
    log.debug({ requestId, method, path: rawPath(url), status, ms: Math.round(ms) }, "Request");
    return response;
  }

  return {
    listener: (transport) => {
      const listen = getRequestListener((request, bindings) => app.fetch(request, { ...bindings, transport }), {
        hostname: "localhost",
        overrideGlobalObjects: false,
        errorHandler: () => json(failure(400, "Bad Request"), 400, { "X-Content-Type-Options": "nosniff" }),
      });
      return (incoming, outgoing) => {
        // A wrong Host only makes the client untrusted (access.ts reads the raw header). Without this it would cause a 400.
        incoming.headers.host = "localhost";
        void listen(incoming, outgoing);
      };
    },
  };
}

function byPath(rows: readonly Endpoint[]): Map<string, Endpoint[]> {
  const paths = new Map<string, Endpoint[]>();
  for (const row of rows) paths.set(row.path, [...(paths.get(row.path) ?? []), row]);
  return paths;
}

function rawPath(url: string | undefined): string {
  return url?.split("?", 1)[0] ?? "";
}

function requestIdOf(incoming: IncomingMessage): string {
  const given = incoming.headers["x-request-id"];
  return typeof given === "string" && /^[\w.:-]{1,128}$/.test(given) ? given : randomUUID();
}

function json(body: unknown, status = 200, headers: Readonly<Record<string, string>> = {}): Response {
  return new Response(`${toJson(body)}\n`, { status, headers: { "Content-Type": "application/json", ...headers } });
}

/** @param range only its first byte is considered */
async function fileAnswer(path: string, range: string | undefined): Promise<Response> {
  const from = Number(/^bytes=(\d+)-/.exec(range ?? "")?.[1] ?? 0);
  // Reads the file while the client takes it.
  const content = (await openAsBlob(path)).slice(from);
  return new Response(content.stream(), {
    headers: { "Content-Type": "application/octet-stream", "Content-Length": String(content.size) },
  });
}

function stream(run: OperationRun<unknown>, envelopeOf: (run: OperationRun<unknown>) => Promise<unknown>): Response {
  const headers = { "Content-Type": eventStreamType, "Cache-Control": "no-store" };
  return new Response(eventStream(run, envelopeOf), { headers });
}
