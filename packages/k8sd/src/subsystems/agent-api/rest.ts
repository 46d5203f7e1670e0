import { randomUUID } from "node:crypto";
import type { IncomingMessage, RequestListener } from "node:http";
import { TLSSocket } from "node:tls";
import { getRequestListener } from "@hono/node-server";
import { AppError } from "@k8sd/lib/app-error.ts";
import { Hono } from "hono";
import { readBody } from "../../core/http/body.ts";
import { type AgentCalls, authorize, type Incoming } from "./calls.ts";
import { type AgentError, errorBody, toAgentError } from "./errors.ts";
import { type AgentMethodName, agentMethods } from "./methods.ts";

type Env = { Bindings: { incoming: IncomingMessage } };

export interface AgentRestDeps {
  readonly call: AgentCalls;
  readonly metrics: () => Promise<string>;
  /** Aborted when the API stops. */
  readonly closing: AbortSignal;
}

/** Changes wait for the start of their operation only. */
export const callMs = 60_000;
const metricsType = "text/plain; version=0.0.4; charset=utf-8";

/** Serves the agent API as JSON over HTTP. */
export function createAgentRest({ call, metrics, closing }: AgentRestDeps): RequestListener {
  const app = new Hono<Env>();

  function incomingOf(incoming: IncomingMessage, aborted: AbortSignal): Incoming {
    const { socket } = incoming;
    const isTrusted = socket instanceof TLSSocket && socket.authorized;
    return {
      certificate: isTrusted ? socket.getPeerX509Certificate() : undefined,
      source: socket.remoteAddress ?? "unknown",
      requestId: randomUUID(),
      signal: AbortSignal.any([aborted, closing, AbortSignal.timeout(callMs)]),
      transport: "rest",
      body: () => readBody(incoming),
    };
  }

  for (const name of Object.keys(agentMethods) as AgentMethodName[]) {
    const [method, path] = agentMethods[name].http;
    app.on(method, path, async (c) => {
      const outcome = await call(name, incomingOf(c.env.incoming, c.req.raw.signal));
      return "error" in outcome ? refusal(outcome.error) : json(outcome.answer);
    });
  }

  app.get("/metrics", async (c) => {
    const { certificate, requestId } = incomingOf(c.env.incoming, c.req.raw.signal);
    try {
      authorize(certificate, "viewer");
      return new Response(await metrics(), { headers: { "Content-Type": metricsType } });
    } catch (error) {
      return refusal(toAgentError(error, requestId));
    }
  });

  app.notFound((c) => {
    const what = `${c.req.method} ${c.req.path} is not known`;
    return refusal(toAgentError(new AppError("not-found", what), ""));
  });

  const listen = getRequestListener((request, bindings) => app.fetch(request, bindings), {
    overrideGlobalObjects: false,
    errorHandler: () => new Response("Bad Request\n", { status: 400 }),
  });
  return (incoming, outgoing) => void listen(incoming, outgoing);
}

function refusal(error: AgentError): Response {
  return json(errorBody(error), error.http);
}

function json(value: unknown, status = 200): Response {
  const headers = { "Content-Type": "application/json", "Cache-Control": "no-store" };
  return new Response(`${JSON.stringify(value, undefined, 2)}\n`, { status, headers });
}
