/** The keywords of JSON Schema that the OpenAPI document uses. */
interface Schema extends Partial<Readonly<Record<Limit, number>>> {
  readonly anyOf?: readonly Schema[];
  readonly oneOf?: readonly Schema[];
  readonly type?: string | readonly string[];
  readonly const?: unknown;
  readonly enum?: readonly unknown[];
  readonly properties?: Readonly<Record<string, Schema>>;
  readonly required?: readonly string[];
  readonly additionalProperties?: Schema | boolean;
  readonly items?: Schema;
}

interface Body {
  readonly content?: Readonly<Record<string, { readonly schema: Schema }>>;
}

interface Route {
  readonly requestBody?: Body;
  readonly responses: Readonly<Record<string, Body>>;
}

export interface OpenApi {
  readonly paths: Readonly<Record<string, Readonly<Record<string, Route>>>>;
}

type Direction = "request" | "response";
const lowerLimits = ["minimum", "exclusiveMinimum", "minLength", "minItems"] as const;
const upperLimits = ["maximum", "exclusiveMaximum", "maxLength", "maxItems"] as const;
type Limit = (typeof lowerLimits)[number] | (typeof upperLimits)[number];

/** Lists the changes that break a client of the released API. New routes, optional fields and enum values are compatible. */
export function breakingApiChanges(released: OpenApi, current: OpenApi): readonly string[] {
  const { paths } = withoutReferences(current);
  return Object.entries(withoutReferences(released).paths).flatMap(([path, routes]) =>
    Object.entries(routes).flatMap(([method, before]) => {
      const at = `${method.toUpperCase()} ${path}`;
      const now = paths[path]?.[method];
      return now === undefined ? [`${at}: removed`] : routeChanges(before, now, at);
    }),
  );
}

function withoutReferences(document: OpenApi): OpenApi {
  const target = (reference: string): unknown =>
    reference
      .split("/")
      .slice(1)
      .reduce<unknown>((parent, key) => (parent as Record<string, unknown>)[key], document);
  return JSON.parse(JSON.stringify(document, (_key, value) => (value?.$ref ? target(value.$ref) : value)));
}

/** What a client sends to a route without a request body. */
const emptyBody: Body = { content: { "application/json": { schema: { type: "object" } } } };

function routeChanges(before: Route, now: Route, at: string): readonly string[] {
  return [
    ...bodyChanges(before.requestBody ?? emptyBody, now.requestBody ?? emptyBody, "request", `${at} request`),
    ...Object.entries(before.responses).flatMap(([status, body]) =>
      bodyChanges(body, now.responses[status] ?? {}, "response", `${at} response ${status}`),
    ),
  ];
}

function bodyChanges(before: Body, now: Body, direction: Direction, at: string): readonly string[] {
  return Object.entries(before.content ?? {}).flatMap(([mediaType, { schema }]) => {
    const current = now.content?.[mediaType]?.schema;
    return current === undefined ? [`${at}: no longer ${mediaType}`] : schemaChanges(schema, current, direction, at);
  });
}

/** A schema with a single type. */
type Variant = Schema & { readonly type: string };

function variantsOf(schema: Schema): readonly Variant[] {
  const union = schema.anyOf ?? schema.oneOf;
  if (union !== undefined) return union.flatMap(variantsOf);
  const [value] = valuesOf(schema) ?? [];
  return [schema.type ?? (value === undefined ? "any" : typeof value)].flat().map((type) => ({ ...schema, type }));
}

const valuesOf = (schema: Schema): readonly unknown[] | undefined => ("const" in schema ? [schema.const] : schema.enum);

const includesType = (wide: Variant, narrow: Variant): boolean =>
  wide.type === "any" || wide.type === narrow.type || (wide.type === "number" && narrow.type === "integer");

function schemaChanges(before: Schema, now: Schema, direction: Direction, at: string): readonly string[] {
  const [released, current] = [variantsOf(before), variantsOf(now)];
  // The receiver must accept every type that the sender may send.
  const [sent, accepted] = direction === "request" ? [released, current] : [current, released];
  if (!sent.every((narrow) => accepted.some((wide) => includesType(wide, narrow)))) {
    const types = (variants: readonly Variant[]): string => variants.map(({ type }) => type).join(" or ");
    return [`${at}: was ${types(released)}, is ${types(current)}`];
  }
  return released.flatMap((variant) => {
    const candidates = current.filter(({ type }) => type === variant.type);
    const changes = candidates.map((candidate) => variantChanges(variant, candidate, direction, at));
    return changes.toSorted((a, b) => a.length - b.length)[0] ?? [];
  });
}

function variantChanges(before: Variant, now: Variant, direction: Direction, at: string): readonly string[] {
  if (before.type === "null") return [];
  const inner = (key: "items" | "additionalProperties"): readonly string[] => {
    const [released, current] = [before[key], now[key] ?? {}];
    if (typeof released !== "object" || current === true) return [];
    return current === false ? [`${at}[]: removed`] : schemaChanges(released, current, direction, `${at}[]`);
  };
  const values = valuesOf(now);
  const lostValues = values === undefined ? [] : (valuesOf(before) ?? []).filter((value) => !values.includes(value));
  return [
    ...lostValues.map((value) => `${at}: lost the value ${JSON.stringify(value)}`),
    ...(direction === "request" ? tighterLimits(before, now).map((limit) => `${at}: has a tighter ${limit}`) : []),
    ...fieldChanges(before, now, direction, at),
    ...inner("items"),
    ...inner("additionalProperties"),
  ];
}

function tighterLimits(before: Schema, now: Schema): readonly string[] {
  return [
    ...lowerLimits.filter((limit) => (now[limit] ?? -Infinity) > (before[limit] ?? -Infinity)),
    ...upperLimits.filter((limit) => (now[limit] ?? Infinity) < (before[limit] ?? Infinity)),
    ...(valuesOf(before) === undefined && valuesOf(now) !== undefined ? ["enum"] : []),
  ];
}

function fieldChanges(before: Schema, now: Schema, direction: Direction, at: string): readonly string[] {
  const requiredOnlyIn = (one: Schema, other: Schema): readonly string[] =>
    (one.required ?? []).filter((name) => !other.required?.includes(name) && now.properties?.[name] !== undefined);
  return [
    ...Object.entries(before.properties ?? {}).flatMap(([name, field]) => {
      const current = now.properties?.[name];
      return current === undefined
        ? [`${at}.${name}: removed`]
        : schemaChanges(field, current, direction, `${at}.${name}`);
    }),
    ...(direction === "request"
      ? requiredOnlyIn(now, before).map((name) => `${at}.${name}: is now required`)
      : requiredOnlyIn(before, now).map((name) => `${at}.${name}: is now optional`)),
  ];
}
