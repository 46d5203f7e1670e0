import { errorText } from "@k8sd/lib/app-error.ts";
import { describe, expect, test } from "vitest";
import { toAppError } from "../../../src/client/errors.ts";
import { grpcStatus } from "../../../src/protocol/enums.ts";

function failure(code: number, details: string): Error {
  return Object.assign(new Error(`${code}: ${details}`), { code, details });
}

describe("toAppError", () => {
  test.each([
    ["it cannot be reached", grpcStatus.unavailable, "connection refused", "unavailable", true],
    ["etcd stops while it is asked", grpcStatus.unknown, "raft: stopped", "unavailable", true],
    ["it is full", grpcStatus.resourceExhausted, "mvcc: database space exceeded", "unavailable", false],
    ["a member's data differs", grpcStatus.dataLoss, "etcdserver: corrupt cluster", "unavailable", false],
    ["nobody knows", grpcStatus.unknown, "something else", "internal", false],
  ])("sets kind and retryable for %s", (_what, code, details, kind, retryable) => {
    expect(toAppError("write to", failure(code, details))).toMatchObject({
      kind,
      retryable,
      message: `cannot write to the datastore: ${details}`,
    });
  });

  test.each([
    [
      "No connection established. Last error: Error: certificate is not yet valid. Resolution note: ",
      "No connection established: certificate is not yet valid",
    ],
    ["Deadline exceeded after 3.389s,name resolution: 0.878s,Waiting for LB pick", "Deadline exceeded after 3.389s"],
  ])("gives the reason of %j once", (details, reason) => {
    const error = toAppError("read from", failure(grpcStatus.unavailable, details));
    expect(errorText(error)).toBe(`cannot read from the datastore: ${reason}`);
  });
});
