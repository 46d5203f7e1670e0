import { expect, test } from "vitest";
import { classify } from "../../../../src/core/mesh/reachability.ts";

test.each([
  ["resolve", new Error("getaddrinfo ENOTFOUND x"), "dns"],
  ["dial", new AggregateError([new Error("connect ECONNREFUSED")]), "tcp"],
  ["dial", Object.assign(new Error("bad"), { name: "EncryptionFailedError" }), "tls"],
  ["dial", new Error("x", { cause: new Error("The certificate is not valid yet") }), "clock"],
  ["dial", Object.assign(new Error("no"), { name: "DialDeniedError" }), "not-a-member"],
  ["stream", new Error("reset"), "not-a-member"],
] as const)("classify returns the reason for a failed %s with %s: %s", (phase, error, reason) => {
  expect(classify(phase, error).reason).toBe(reason);
});

test("classify says that a peer was too slow, not how the attempt ended", () => {
  const late = new DOMException("The operation was aborted due to timeout", "TimeoutError");
  expect(classify("dial", late)).toEqual({ reason: "tcp", detail: "no answer in time" });
  expect(classify("dial", new AggregateError([new Error("connect ECONNREFUSED"), late])).detail).toContain("REFUSED");
});
