import { afterEach, beforeEach, expect, test, vi } from "vitest";
import { eventStream } from "../../../../src/core/http/event-stream.ts";
import type { OperationRun } from "../../../../src/core/operations/runner.ts";

beforeEach(() => void vi.useFakeTimers());
afterEach(() => void vi.useRealTimers());

test("an event stream sends a comment every ten seconds until the operation has ended", async () => {
  const result = Promise.withResolvers<string>();
  const run: OperationRun<string> = { id: "1", events: (async function* () {})(), result: result.promise };
  const stream = eventStream(run, async ({ result }) => ({ metadata: await result }));
  const reader = stream.pipeThrough(new TextDecoderStream()).getReader();
  await vi.advanceTimersByTimeAsync(20_000);
  expect((await reader.read()).value).toBe(": keep-alive\n\n");
  expect((await reader.read()).value).toBe(": keep-alive\n\n");
  result.resolve("done");
  expect((await reader.read()).value).toBe('event: result\ndata: {"metadata":"done"}\n\n');
  expect((await reader.read()).done).toBe(true);
  expect(vi.getTimerCount()).toBe(0);
});

test("a cancelled event stream leaves no timer", async () => {
  const result = Promise.withResolvers<string>();
  const run: OperationRun<string> = { id: "1", events: (async function* () {})(), result: result.promise };
  const stream = eventStream(run, async () => ({}));
  await stream.cancel();
  expect(vi.getTimerCount()).toBe(0);
});
