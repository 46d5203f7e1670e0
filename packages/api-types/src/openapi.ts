import { z } from "zod";
import type { AccessRule } from "./endpoint.ts";
import { type EndpointSpec, endpoints } from "./endpoints.ts";

type Json = Readonly<Record<string, unknown>>;

/** What a client presents, by the name of its scheme. Requests over the control socket need only the tokens. */
const schemes: Readonly<Record<AccessRule, readonly string[]>> = {
  anyone: [],
  trusted: ["certificate"],
  "trusted-control-plane": ["certificate"],
  member: ["certificate"],
  monitoring: ["certificate", "bearer"],
  "capi-auth-token": ["capi-auth-token"],
  "node-token": ["node-token"],
};

const headerToken = (name: string): Json => ({ type: "apiKey", in: "header", name });

/** Describes the table of endpoints in the format OpenAPI 3.1. */
export function openApiDocument(): Json {
  const paths: Record<string, Record<string, Json>> = {};
  for (const [name, spec] of Object.entries(endpoints)) {
    paths[spec.path] = { ...paths[spec.path], [spec.method.toLowerCase()]: operationOf(name, spec) };
  }
  return {
    openapi: "3.1.0",
    info: {
      title: "k8sd",
      version: "1.0",
      description:
        "The API of a Kubernetes node. It answers on the node's control socket, and on members also over HTTPS on port 6400.",
      license: { name: "Apache-2.0", identifier: "Apache-2.0" },
    },
    servers: [{ url: "https://{node}:6400", variables: { node: { default: "127.0.0.1" } } }],
    paths,
    components: {
      securitySchemes: {
        certificate: { type: "mutualTLS", description: "The certificate of a member of the cluster." },
        bearer: { type: "http", scheme: "bearer" },
        ...Object.fromEntries(["capi-auth-token", "node-token"].map((name) => [name, headerToken(name)])),
      },
      schemas: { Error: envelope({ type: "null" }, "error") },
      responses: {
        Error: {
          description: "An error; `error` has the reason, and `error_code` the status.",
          content: { "application/json": { schema: { $ref: "#/components/schemas/Error" } } },
        },
      },
    },
  };
}

function operationOf(name: string, spec: EndpointSpec): Json {
  const { path, request, response, access, beforeInit, plain, strict } = spec;
  const answer = schemaOf(response, "output");
  const schema = plain === undefined ? envelope(answer, "sync") : answer;
  return {
    operationId: name,
    ...(beforeInit ? { description: "Also works on a node without a cluster." } : {}),
    ...(path.includes("{id}")
      ? { parameters: [{ name: "id", in: "path", required: true, schema: { type: "string" } }] }
      : {}),
    ...(request === undefined
      ? {}
      : {
          requestBody: {
            required: true,
            content: { "application/json": { schema: bodyOf(request, strict) } },
          },
        }),
    responses: {
      200: { description: "Success", content: { [plain ?? "application/json"]: { schema } } },
      default:
        plain !== undefined && request !== undefined ? ownError(schema) : { $ref: "#/components/responses/Error" },
    },
    security: schemes[access].length === 0 ? [] : schemes[access].map((scheme) => ({ [scheme]: [] })),
  };
}

/** Webhooks of kube-apiserver also refuse in the form of their answer. */
function ownError(schema: Json): Json {
  const either = { anyOf: [schema, { $ref: "#/components/schemas/Error" }] };
  return { description: "A refusal, or an error.", content: { "application/json": { schema: either } } };
}

function envelope(metadata: Json, type: "sync" | "error"): Json {
  const properties = {
    type: { const: type },
    status: { type: "string" },
    status_code: { type: "integer" },
    operation: { type: "string" },
    error_code: { type: "integer" },
    error: { type: "string" },
    metadata,
  };
  return { type: "object", properties, required: Object.keys(properties) };
}

function schemaOf(schema: z.ZodType, io: "input" | "output"): Json {
  const { $schema: _version, $defs: _any, ...rest } = z.toJSONSchema(schema, { io, unrepresentable: "any" });
  return withoutReferences(rest);
}

/** As in Go, a body of null means {}. */
function bodyOf(request: z.ZodType, strict: boolean): unknown {
  const closed = schemaOf(request, "input");
  const schema = withNull(strict ? closed : withUnknownKeys(closed));
  return request.safeParse({}).success ? orNull(schema) : schema;
}

/** An endpoint that is not strict ignores unknown keys at any depth. */
function withUnknownKeys(schema: Json): Json {
  return JSON.parse(JSON.stringify(schema), (key, value: unknown) =>
    key === "additionalProperties" && value === false ? undefined : value,
  ) as Json;
}

/** In a request, null means that an optional key is absent. */
function withNull(schema: Json): Json {
  const visit = (item: unknown): unknown => {
    if (Array.isArray(item)) return item.map(visit);
    if (!isJson(item)) return item;
    const { properties, required, ...rest } = item;
    const others = Object.fromEntries(Object.entries(rest).map(([key, inner]) => [key, visit(inner)]));
    if (!isJson(properties)) return required === undefined ? others : { ...others, required };
    const needed: readonly unknown[] = Array.isArray(required) ? required : [];
    const keys = Object.entries(properties).map(([key, inner]) => [
      key,
      needed.includes(key) ? visit(inner) : orNull(visit(inner)),
    ]);
    return { ...others, properties: Object.fromEntries(keys), ...(required === undefined ? {} : { required }) };
  };
  const content = visit(schema);
  return isJson(content) ? content : schema;
}

function orNull(schema: unknown): unknown {
  if (!isJson(schema) || Object.keys(schema).length === 0) return schema;
  const { type, ...rest } = schema;
  const isAnyOfType = typeof type === "string" && !("enum" in schema || "const" in schema);
  return isAnyOfType ? { type: [type, "null"], ...rest } : { anyOf: [schema, { type: "null" }] };
}

function isJson(value: unknown): value is Json {
  return typeof value === "object" && value !== null && !Array.isArray(value);
}

/** Only values of any form refer to a definition, namely their own. */
function withoutReferences(value: Json): Json {
  const visit = (item: unknown): unknown => {
    if (Array.isArray(item)) return item.map(visit);
    if (typeof item !== "object" || item === null) return item;
    return "$ref" in item ? {} : Object.fromEntries(Object.entries(item).map(([key, inner]) => [key, visit(inner)]));
  };
  return visit(value) as Json;
}
