import { errorText } from "@k8sd/lib/app-error.ts";
import { expect, test } from "vitest";
import { requestError } from "../../../../src/core/kube/kube-error.ts";

const open = new AbortController().signal;
const late = AbortSignal.abort(new DOMException("The operation was aborted due to timeout", "TimeoutError"));

test.each([
  ["its own deadline", open, late, "the Kubernetes API did not answer in time"],
  ["the caller's deadline", late, open, "the Kubernetes API did not answer in time"],
  ["the caller", AbortSignal.abort(), open, "it was cancelled"],
  ["the caller with a reason", AbortSignal.abort(new Error("no quorum")), open, "it was cancelled: no quorum"],
])("a request that is ended by %s gives the reason once", (_by, caller, deadline, reason) => {
  const cause = new Error("The operation was aborted", { cause: caller.reason ?? deadline.reason });
  expect(errorText(requestError("read /readyz", cause, caller, deadline))).toBe(`cannot read /readyz: ${reason}`);
});
