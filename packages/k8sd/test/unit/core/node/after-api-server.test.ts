import { expect, test } from "vitest";
import { afterApiServer } from "../../../../src/core/node/after-api-server.ts";

function gated(failures: number, limitMs?: number) {
  const calls: string[] = [];
  const controllers = ["a", "b"].map((name) => ({ name, reconcile: async () => calls.push(name) }));
  const probe = async () => {
    if (calls.push("probe") <= failures) throw new Error("connection refused");
  };
  const all = controllers.map(afterApiServer(probe, limitMs));
  const run = (signal = new AbortController().signal) => Promise.all(all.map((each) => each.reconcile(signal)));
  return { calls, run };
}

test("controllers share one wait for kube-apiserver, before their first run only", async () => {
  const { calls, run } = gated(1);
  await run();
  await run();
  expect(calls).toEqual(["probe", "probe", "a", "b", "a", "b"]);
});

test("controllers run without a kube-apiserver that does not get ready", async () => {
  const { calls, run } = gated(Number.POSITIVE_INFINITY, 20);
  await run();
  expect(calls.slice(-2)).toEqual(["a", "b"]);
});

test("no controller runs when k8sd stops during the wait", async () => {
  const { calls, run } = gated(Number.POSITIVE_INFINITY);
  await expect(run(AbortSignal.timeout(20))).rejects.toThrow();
  expect(calls).not.toContain("a");
});
