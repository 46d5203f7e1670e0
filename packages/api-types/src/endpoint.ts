import type { z } from "zod";

export type AccessRule =
  /** The control socket, or a control plane's certificate. */
  | "trusted"
  /** Like trusted, but not on workers. */
  | "trusted-control-plane"
  /** Like trusted, or a worker's certificate. */
  | "member"
  /** Like trusted-control-plane, or a bearer token of a user in the group system:monitoring. */
  | "monitoring"
  /** These need a header with this name, also on the control socket. */
  | "capi-auth-token"
  | "node-token"
  /** No check. The endpoint returns no secrets, or checks the request itself. */
  | "anyone";

export interface EndpointRules<Req extends z.ZodType = z.ZodType, Res extends z.ZodType = z.ZodType> {
  /** Undefined when the endpoint ignores the body. */
  readonly request: Req | undefined;
  readonly response: Res;
  readonly access: AccessRule;
  /** True for an endpoint that also works before a bootstrap or join. */
  readonly beforeInit: boolean;
  /** True when unknown keys in the body are errors. */
  readonly strict: boolean;
  /** Type of an answer without the envelope; undefined for all others. */
  readonly plain: "application/json" | "application/octet-stream" | "text/plain" | undefined;
}

/** Defines an endpoint. By default, it is strict and only works on a member of a cluster. */
export function endpoint<Req extends z.ZodType, Res extends z.ZodType>(rules: {
  access: AccessRule;
  beforeInit?: true;
  strict?: false;
  plain?: EndpointRules["plain"];
  request?: Req;
  response: Res;
}): EndpointRules<Req, Res> {
  const { access, beforeInit = false, strict = true, plain, request, response } = rules;
  return { request, response, access, beforeInit, strict, plain };
}
