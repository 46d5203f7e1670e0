import { describe, expect, test } from "vitest";
import { call, fakes, serve } from "../../core/http/fixtures.ts";

const path = "/1.0/kubernetes/auth/node-webhook";
const no = { allowed: false, denied: true };

describe("authorization webhook", () => {
  test.each([
    ["leaves a member's request to the next authorizer", "k8sd.io/node/known", { allowed: false }],
    ["denies a removed node", "k8sd.io/node/gone", { ...no, reason: expect.stringContaining("not a member") }],
    ["denies a user that is not a node", "known", { ...no, reason: expect.stringContaining("not a member") }],
  ])("%s", async (_case, uid, status) => {
    await using server = await serve(fakes({ isMember: (id) => id === "known" }));
    const spec = { user: "system:node:w1", groups: ["system:nodes"], uid, resourceAttributes: { verb: "get" } };
    const { status: code, json } = await call(server.tls.address, "POST", path, {
      body: { apiVersion: "authorization.k8s.io/v1", kind: "SubjectAccessReview", metadata: {}, spec },
    });
    expect(code).toBe(200);
    expect(json).toMatchObject({ apiVersion: "authorization.k8s.io/v1", kind: "SubjectAccessReview" });
    expect(json.status).toEqual(status);
  });

  test.each(["{", '{"spec":{"uid":7}}'])("denies the invalid review %s", async (body) => {
    await using server = await serve(fakes({ isMember: () => true }));
    const { status, json } = await call(server.tls.address, "POST", path, { body });
    expect(status).toBe(400);
    expect(json.status).toMatchObject({ ...no, reason: expect.stringContaining("SubjectAccessReview") });
  });
});
