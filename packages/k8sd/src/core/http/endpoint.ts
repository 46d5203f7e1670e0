import type { AccessRule, EndpointName, EndpointSpec, Method, RequestOf, ResponseOf } from "@k8sd/api-types";
import { endpoints } from "@k8sd/api-types";
import type { Logger } from "pino";
import type { z } from "zod";
import type { Actor } from "../node-db/record-audit.ts";
import type { OperationRun } from "../operations/runner.ts";
import type { FailureRule } from "./errors.ts";

export interface Caller extends Actor {
  /** SHA-256 of the public key (SPKI, DER) that the caller proved; set only for endpoints that identify callers by their key. */
  readonly key?: string;
  /** DNS names in the caller's certificate. The caller chose them itself. */
  readonly names?: readonly string[];
  /** The server name of its TLS handshake, which names the certificate that a node has pinned. */
  readonly serverName?: string;
}

/** Operations ignore `signal`: a closed connection does not stop a change, only a cancellation does. */
export interface RequestContext {
  readonly requestId: string;
  readonly caller: Caller;
  /** Aborted when the connection closes, the request's deadline passes or the daemon stops. */
  readonly signal: AbortSignal;
  readonly log: Logger;
  /** The path segment at `{id}`; "" for paths without one. */
  readonly id: string;
}

interface Rules {
  readonly method: Method;
  readonly path: `/${string}`;
  /** undefined: the body is not read. */
  readonly request: z.ZodType | undefined;
  readonly access: AccessRule;
  readonly beforeInit: boolean;
  readonly strict: boolean;
  readonly failure?: FailureRule | undefined;
  /** Prefix of the error for an unreadable body, where the contract differs from the default. */
  readonly unreadable?: string;
}

type Answering =
  /** Answers once. `follow` is used instead when the client accepts an event stream. */
  | {
      handle(ctx: RequestContext, request: unknown): Promise<unknown>;
      follow?: (ctx: RequestContext) => OperationRun<unknown>;
    }
  /** Starts an operation and answers with its result, after its events when the client accepts an event stream. */
  | { start(ctx: RequestContext, request: unknown): OperationRun<unknown> }
  /** Answers without the envelope, also when the body is invalid. */
  | { raw(ctx: RequestContext, body: string): Promise<{ readonly status: number; readonly body: unknown }> }
  /** Answers with a file, without the envelope. */
  | { file(ctx: RequestContext): Promise<string> }
  /** Answers with a text of this type, without the envelope. */
  | { readonly type: string; text(ctx: RequestContext): Promise<string> };

/** A row of the route table. */
export type Endpoint = Rules & Answering;

interface Handlers<N extends EndpointName> {
  handle(ctx: RequestContext, request: RequestOf<N>): Promise<ResponseOf<N>>;
  start(ctx: RequestContext, request: RequestOf<N>): OperationRun<ResponseOf<N>>;
}

/** Adds a handler to a row of the contract's table. The handler's types follow from the row's schemas. */
export function answers<N extends EndpointName>(
  name: N,
  handle: Handlers<N>["handle"],
  more: { failure?: FailureRule; follow?: (ctx: RequestContext) => OperationRun<unknown> } = {},
): Endpoint {
  // Safe: the app has decoded the request with this row's schema.
  return { ...rulesOf(name), ...more, handle: (ctx, request) => handle(ctx, request as RequestOf<N>) };
}

export function starts<N extends EndpointName>(
  name: N,
  start: Handlers<N>["start"],
  more: { failure?: FailureRule; unreadable?: string } = {},
): Endpoint {
  return { ...rulesOf(name), ...more, start: (ctx, request) => start(ctx, request as RequestOf<N>) };
}

export function answersRaw(name: EndpointName, raw: Extract<Answering, { raw: unknown }>["raw"]): Endpoint {
  return { ...rulesOf(name), raw };
}

export function answersText(
  name: EndpointName,
  type: string,
  text: (ctx: RequestContext) => Promise<string>,
): Endpoint {
  return { ...rulesOf(name), type, text };
}

/** @param file returns its path */
export function answersFile(name: EndpointName, file: (ctx: RequestContext) => Promise<string>): Endpoint {
  return { ...rulesOf(name), file };
}

function rulesOf(name: EndpointName): Rules {
  const { method, path, request, access, beforeInit, strict }: EndpointSpec = endpoints[name];
  return { method, path, request, access, beforeInit, strict };
}
