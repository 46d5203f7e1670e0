import { AppError, type ErrorKind } from "@k8sd/lib/app-error.ts";
import { describe, expect, test } from "vitest";
import { always, HttpError, orBadRequest, toAnswer } from "../../../../src/core/http/errors.ts";

describe("toAnswer", () => {
  test.each<[ErrorKind, number]>([
    ["invalid", 400],
    ["not-found", 404],
    ["conflict", 409],
    ["unauthorized", 401],
    ["forbidden", 403],
    ["not-initialised", 503],
    ["already-initialised", 400],
    ["unavailable", 503],
    ["timeout", 504],
    ["cancelled", 500],
    ["internal", 500],
  ])("maps %s to %d", (kind, status) => {
    expect(toAnswer(new AppError(kind, "cannot x"), "r")).toEqual({
      status,
      message: "cannot x",
      kind,
      unexpected: false,
    });
  });

  test("includes the cause and the remedy", () => {
    const cause = new Error("connection refused");
    const error = new AppError("unavailable", "cannot reach the datastore", { cause, remedy: "Start k8s-datastore." });
    expect(toAnswer(error, "r").message).toBe("cannot reach the datastore: connection refused. Start k8s-datastore.");
  });

  test("keeps an HttpError, with the reason phrase as default text", () => {
    expect(toAnswer(new HttpError(403), "r", always(500, "x: "))).toMatchObject({ status: 403, message: "Forbidden" });
  });

  test("applies an endpoint's failure rule", () => {
    expect(toAnswer(new AppError("invalid", "no"), "r", always(500, "failed: "))).toMatchObject({
      status: 500,
      message: "failed: no",
    });
  });

  test("reports a request that reached its deadline, which is no bug", async () => {
    const signal = AbortSignal.timeout(0);
    await new Promise((resolve) => signal.addEventListener("abort", resolve));
    expect(toAnswer(signal.reason, "r")).toMatchObject({
      status: 504,
      message: expect.stringMatching(/^cannot finish the request in time\. /),
      unexpected: false,
    });
  });

  test("hides an unexpected error and refers to the log", () => {
    expect(toAnswer(new Error("secret"), "r7", always(400, "failed: "))).toEqual({
      status: 500,
      message: "Internal Server Error: see the log of k8sd for request r7",
      kind: "internal",
      unexpected: true,
    });
    expect(toAnswer("thrown text", "r").unexpected).toBe(true);
  });
});

test("orBadRequest maps an AppError to 400, but no other error", () => {
  const preparing = (error: Error) => () =>
    orBadRequest(() => {
      throw error;
    });
  expect(preparing(new AppError("conflict", "x", { remedy: "Y." }))).toThrow(
    expect.objectContaining({ status: 400, message: "x. Y." }),
  );
  expect(preparing(new TypeError("bug"))).toThrow(TypeError);
});
