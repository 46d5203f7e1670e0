import type { IncomingMessage, RequestListener } from "node:http";
import { getRequestListener } from "@hono/node-server";
import type { ErrorKind } from "@k8sd/lib/app-error.ts";
import { Hono } from "hono";
import type { Logger } from "pino";
import { z } from "zod";
import type { Role } from "../../../core/components/component.ts";
import { scalarAsBoolean } from "../../../core/config/yaml-scalar.ts";
import { decode, readBody } from "../../../core/http/body.ts";
import { toAnswer } from "../../../core/http/errors.ts";

type Env = { Bindings: { incoming: IncomingMessage } };

/** A machine that wants to join with a token of `k8s add-node`. */
export interface Guest {
  readonly name: string;
  readonly role: Role;
  readonly source: string;
  /** The token itself, or a proof of it. */
  readonly token: string;
  readonly proof: string;
}

export interface Welcome {
  /** For `k8s join-cluster`. */
  readonly join_token: string;
  /** Proves that the answer comes from a control plane that knows the token. */
  readonly proof: string;
}

export interface InvitationRestDeps {
  readonly welcome: (guest: Guest, signal: AbortSignal) => Promise<Welcome>;
  readonly log: Logger;
  readonly closing: AbortSignal;
}

/** Enough for a name and a token. */
const bodyBytes = 16 * 1024;
const callMs = 30_000;

const text = z.string().max(1024).default("");
/** As MicroK8s sends it, with `proof` in addition. */
const joinRequest = z.object({
  token: text,
  proof: text,
  hostname: text,
  worker: z.union([z.boolean(), z.string()]).default(false),
});

/** 500 for the rest, as in MicroK8s. After 503, a later request may succeed: the cluster moves to etcd, for example. */
const statusByKind: Partial<Readonly<Record<ErrorKind, 400 | 503>>> = { invalid: 400, unavailable: 503, timeout: 503 };

/** Serves the join requests of MicroK8s' cluster agent. */
export function createInvitationRest({ welcome, log, closing }: InvitationRestDeps): RequestListener {
  const app = new Hono<Env>();
  app.get("/health", (c) => c.json({ status: "OK" }));
  // Nodes that join by the first version are always workers.
  for (const [path, alwaysWorker] of [
    ["/cluster/api/v1.0/join", true],
    ["/cluster/api/v2.0/join", false],
  ] as const) {
    app.post(path, async (c) => {
      try {
        const { incoming } = c.env;
        const request = decode(joinRequest, await readBody(incoming, bodyBytes), false);
        const isWorker =
          alwaysWorker || request.worker === "as-worker" || scalarAsBoolean(String(request.worker)) === true;
        const guest: Guest = {
          name: request.hostname,
          role: isWorker ? "worker" : "control-plane",
          source: incoming.socket.remoteAddress ?? "unknown",
          token: request.token,
          proof: request.proof,
        };
        return c.json(await welcome(guest, AbortSignal.any([closing, AbortSignal.timeout(callMs)])));
      } catch (error) {
        const { kind, message, unexpected } = toAnswer(error, "");
        if (!unexpected) return c.json({ error: sentence(message) }, statusByKind[kind] ?? 500);
        log.error({ err: error }, "Cannot answer a join request");
        return c.json({ error: "Internal Server Error" }, 500);
      }
    });
  }
  app.notFound((c) => c.json({ error: "Not found" }, 404));
  const listen = getRequestListener((request, bindings) => app.fetch(request, bindings), {
    overrideGlobalObjects: false,
    errorHandler: () => new Response("Bad Request\n", { status: 400 }),
  });
  return (incoming, outgoing) => void listen(incoming, outgoing);
}

function sentence(text: string): string {
  return text.charAt(0).toUpperCase() + text.slice(1);
}
