import { describe, expect, test } from "vitest";
import { call, fakes, serve } from "../../core/http/fixtures.ts";

const error = (code: number, text: string) => ({
  type: "error",
  status: "",
  status_code: 0,
  operation: "",
  error_code: code,
  error: text,
  metadata: null,
});

describe("auth tokens", () => {
  const tokens = "/1.0/kubernetes/auth/tokens";
  const webhook = "/1.0/kubernetes/auth/webhook";

  test("are created and revoked; unknown fields are ignored", async () => {
    await using server = await serve(fakes());
    const created = await call(server.socket, "POST", tokens, { body: { username: "ann", groups: null, more: 1 } });
    expect(created.json.metadata).toEqual({ token: "token::ann" });
    const revoked = await call(server.socket, "DELETE", tokens, { body: { token: "token::ann", more: 1 } });
    expect([revoked.status, revoked.json.metadata]).toEqual([200, null]);
  });

  test.each([
    ["POST", {}, "database transaction failed: username cannot be empty"],
    ["POST", { username: "a", groups: [""] }, "database transaction failed: invalid groups: group cannot be empty"],
    [
      "POST",
      { username: "a", groups: ["x", "y", "x"] },
      "database transaction failed: invalid groups: duplicate group x",
    ],
    [
      "DELETE",
      {},
      "failed to revoke auth token: database transaction failed: failed to delete token from database: token cannot be empty",
    ],
  ])("answer 500 for %s %j", async (method, body, text) => {
    await using server = await serve(fakes());
    expect((await call(server.socket, method, tokens, { body })).json).toEqual(error(500, text));
  });

  test("are reviewed for any client, without the envelope", async () => {
    await using server = await serve(fakes());
    const review = {
      apiVersion: "authentication.k8s.io/v1",
      kind: "TokenReview",
      metadata: { creationTimestamp: null },
    };
    const ask = async (body: string | object) => {
      const { status, text } = await call(server.tls.address, "POST", webhook, { body });
      expect(text.endsWith("\n")).toBe(true);
      return [status, JSON.parse(text)];
    };
    expect(await ask({ ...review, spec: { token: "good", audiences: ["api"] }, status: { user: {} } })).toEqual([
      200,
      {
        apiVersion: "authentication.k8s.io/v1",
        kind: "TokenReview",
        spec: { token: "good", audiences: ["api"] },
        status: { authenticated: true, audiences: ["api"], user: { uid: "ann", username: "ann", groups: ["dev"] } },
      },
    ]);
    expect(await ask({ ...review, spec: { token: "bad" } })).toMatchObject([
      401,
      { status: { authenticated: false, error: "invalid token" } },
    ]);
    expect(await ask({ apiVersion: "v9", kind: "Pod", spec: { token: "good" } })).toMatchObject([
      401,
      {
        apiVersion: "authentication.k8s.io/v1",
        kind: "TokenReview",
        status: { error: "invalid TokenReview: unknown GroupVersion=v9\nunknown Kind=Pod" },
      },
    ]);
    expect(await ask("")).toMatchObject([400, { status: { error: "failed to parse TokenReview: EOF" } }]);
  });

  test("are rejected when they cannot be checked", async () => {
    const checkToken = () => Promise.reject(new Error("gone"));
    await using server = await serve(fakes({ checkToken }));
    const { status, text } = await call(server.tls.address, "POST", webhook, { body: { spec: { token: "good" } } });
    expect([status, JSON.parse(text).status.error]).toEqual([401, "invalid token"]);
  });

  test("of Cluster API cannot be empty", async () => {
    await using server = await serve(fakes());
    const set = async (body: object) =>
      (await call(server.socket, "POST", "/1.0/x/capi/set-auth-token", { body })).json;
    expect(await set({ token: "" })).toEqual(error(500, "token cannot be empty"));
    expect((await set({ token: "t", more: 1 })).metadata).toEqual({});
  });
});
