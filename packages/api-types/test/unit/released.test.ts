import { readFileSync } from "node:fs";
import { describe, expect, test } from "vitest";
import { breakingApiChanges, type OpenApi } from "../../../../test/released/api-changes.ts";
import { openApiDocument } from "../../src/index.ts";

const text = readFileSync(new URL("../../../../test/released/e00997b8/openapi.json", import.meta.url), "utf8");
const released: OpenApi = JSON.parse(text);

test("the API keeps every route and field of e00997b8", () => {
  expect(breakingApiChanges(released, openApiDocument() as unknown as OpenApi)).toEqual([]);
});

/** The released document with another value at a path of keys; undefined removes it. */
function changed(keys: readonly string[], value: unknown): OpenApi {
  const document = JSON.parse(text);
  const parent = keys.slice(0, -1).reduce((object, key) => object[key], document);
  parent[keys.at(-1) ?? ""] = value;
  return JSON.parse(JSON.stringify(document));
}

describe("breakingApiChanges", () => {
  const path = "/1.0/k8sd/cluster/tokens";
  const schema = ["content", "application/json", "schema"];
  const request = ["paths", path, "post", "requestBody", ...schema];
  const metadata = ["paths", path, "get", "responses", "200", ...schema, "properties", "metadata"];
  const token = [...metadata, "properties", "tokens", "items"];
  const [post, get] = [`POST ${path} request`, `GET ${path} response 200.metadata`];

  test.for<[string, readonly string[], unknown]>([
    [`GET ${path}: removed`, ["paths", path, "get"], undefined],
    [`${post}.ttl: removed`, [...request, "properties", "ttl"], undefined],
    [`${post}.name: is now required`, [...request, "required"], ["name"]],
    [`${post}.worker: was boolean or null, is string`, [...request, "properties", "worker", "type"], "string"],
    [`${post}.name: has a tighter maxLength`, [...request, "properties", "name", "maxLength"], 10],
    [`${get}.tokens[].id: removed`, [...token, "properties", "id"], undefined],
    [`${get}.tokens: is now optional`, [...metadata, "required"], []],
    [`${get}.tokens[].used: was integer, is number`, [...token, "properties", "used", "type"], "number"],
    [`${get}.tokens[].role: lost the value "worker"`, [...token, "properties", "role", "enum"], ["control-plane"]],
  ])("reports %s", ([change, keys, value]) => {
    expect(breakingApiChanges(released, changed(keys, value))).toEqual([change]);
  });

  test("follows references", () => {
    const current = changed(["components", "schemas", "Error", "properties", "error_code"], undefined);
    expect(breakingApiChanges(released, current)).toContain(`GET ${path} response default.error_code: removed`);
  });

  test.for<[string, readonly string[], unknown]>([
    ["an optional request field", [...request, "properties", "note"], { type: "string" }],
    ["a response field", [...token, "properties", "note"], { type: "string" }],
    ["an enum value", [...token, "properties", "role", "enum"], ["control-plane", "worker", "witness"]],
  ])("accepts the addition of %s", ([, keys, value]) => {
    expect(breakingApiChanges(released, changed(keys, value))).toEqual([]);
  });
});
