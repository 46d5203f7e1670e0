import { describe, expect, test } from "vitest";
import { endpoints, openApiDocument } from "../../src/index.ts";

interface Operation {
  readonly operationId: string;
  readonly responses: Record<string, { readonly content?: Record<string, { readonly schema: object }> }>;
  readonly requestBody?: {
    readonly content: Record<string, { readonly schema: { readonly type?: unknown; readonly properties: object } }>;
  };
}

const document = JSON.parse(JSON.stringify(openApiDocument())) as {
  readonly openapi: string;
  readonly paths: Record<string, Record<string, Operation>>;
};

describe("the OpenAPI document", () => {
  test("describes every endpoint once", () => {
    const described = Object.values(document.paths).flatMap((path) =>
      Object.values(path).map(({ operationId }) => operationId),
    );
    expect(described.toSorted()).toEqual(Object.keys(endpoints).toSorted());
  });

  test("has the keys and types of requests", () => {
    const { schema } = document.paths["/1.0/k8sd/cluster/tokens"]?.post?.requestBody?.content["application/json"] ?? {};
    expect(schema?.properties).toMatchObject({
      name: { type: ["string", "null"] },
      ttl: { type: ["integer", "null"], format: "int64" },
    });
  });

  test("allows null for a body that may be empty", () => {
    const typeOf = (path: string, method: string) =>
      document.paths[path]?.[method]?.requestBody?.content["application/json"]?.schema.type;
    expect(typeOf("/1.0/k8sd/cluster/config", "put")).toEqual(["object", "null"]);
    expect(typeOf("/1.0/k8sd/members/addresses", "post")).toBe("object");
  });

  test("forbids unknown keys only where the endpoint rejects them", () => {
    const bodyAt = (path: string) => document.paths[path]?.post?.requestBody?.content["application/json"]?.schema;
    expect(bodyAt("/1.0/k8sd/cluster/tokens")).toHaveProperty("additionalProperties", false);
    expect(bodyAt("/1.0/kubernetes/auth/tokens")).not.toHaveProperty("additionalProperties");
  });

  test("knows that webhooks refuse in the form of their answer", () => {
    const { responses } = document.paths["/1.0/kubernetes/auth/webhook"]?.post ?? {};
    const answer = responses?.["200"]?.content?.["application/json"]?.schema;
    expect(responses?.default?.content?.["application/json"]?.schema).toMatchObject({
      anyOf: [answer, { $ref: "#/components/schemas/Error" }],
    });
  });

  test("refers only to what it contains", () => {
    const references = [...JSON.stringify(document).matchAll(/"\$ref":"#\/([^"]+)"/g)].map(([, path = ""]) => path);
    expect(references.length).toBeGreaterThan(0);
    for (const path of new Set(references)) {
      const target = path.split("/").reduce<unknown>((at, key) => (at as Record<string, unknown>)?.[key], document);
      expect(target, path).toBeDefined();
    }
  });
});
