import type { z } from "zod";
import type { EndpointRules } from "./endpoint.ts";
import { contractEndpoints } from "./endpoints-contract.ts";
import { ownEndpoints } from "./endpoints-own.ts";
import { type EndpointName, type Route, routes } from "./routes.ts";
import { secretsEndpoints } from "./secrets.ts";
import { userEndpoints } from "./users.ts";

const rules = { ...contractEndpoints, ...ownEndpoints, ...secretsEndpoints, ...userEndpoints } satisfies Record<
  EndpointName,
  unknown
>;

type Spec<N extends EndpointName> = (typeof rules)[N];

/** All endpoints of the API. */
export const endpoints = Object.fromEntries(
  Object.entries(rules).map(([name, rule]) => [name, { ...routes[name as EndpointName], ...rule }]),
) as unknown as { readonly [N in EndpointName]: Route & Spec<N> };

export type EndpointSpec = Route & EndpointRules;
/** The parsed request; undefined when the endpoint ignores the body. */
export type RequestOf<N extends EndpointName> =
  Spec<N> extends EndpointRules<infer R, z.ZodType> ? (z.ZodType extends R ? undefined : z.output<R>) : never;
/** The request before parsing. */
export type RequestInputOf<N extends EndpointName> =
  Spec<N> extends EndpointRules<infer R, z.ZodType> ? (z.ZodType extends R ? undefined : z.input<R>) : never;
export type ResponseOf<N extends EndpointName> =
  Spec<N> extends EndpointRules<z.ZodType, infer R> ? z.output<R> : never;
